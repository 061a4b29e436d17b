import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.DebeziumEngine.RecordCommitter;
import io.debezium.engine.format.Json;
import java.io.IOException;
import java.io.Reader;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;

/**
 * Keeps the rows of one table in Redis, with Debezium's engine. Each batch is one pipeline of SET and DEL.
 * The arguments are a file with the engine's properties, the URL of Redis, and the prefix of the keys.
 */
public final class RowsToRedis implements DebeziumEngine.ChangeConsumer<ChangeEvent<String, String>> {
    private final Jedis redis;
    private final String prefix;

    private RowsToRedis(Jedis redis, String prefix) {
        this.redis = redis;
        this.prefix = prefix;
    }

    public static void main(String[] args) throws IOException {
        Properties properties = new Properties();
        try (Reader file = Files.newBufferedReader(Path.of(args[0]))) {
            properties.load(file);
        }
        DebeziumEngine.create(Json.class)
                .using(properties)
                .using(RowsToRedis::completed)
                .notifying(new RowsToRedis(new Jedis(URI.create(args[1])), args[2]))
                .build()
                .run();
    }

    /** The engine runs until the process is killed, so any completion is a failure. */
    private static void completed(boolean success, String message, Throwable error) {
        System.err.println(message + ": " + error);
        Runtime.getRuntime().halt(1);
    }

    @Override
    public void handleBatch(List<ChangeEvent<String, String>> events, RecordCommitter<ChangeEvent<String, String>> committer)
            throws InterruptedException {
        try (Pipeline pipeline = redis.pipelined()) {
            for (ChangeEvent<String, String> event : events) {
                String key = event.key(); // such as {"id":7}
                key = prefix + key.substring(key.indexOf(':') + 1, key.length() - 1);
                if (event.value() == null) {
                    pipeline.del(key);
                } else {
                    pipeline.set(key, event.value());
                }
            }
        }
        // Offsets only grow, so the last one stands for the batch.
        if (!events.isEmpty()) {
            committer.markProcessed(events.get(events.size() - 1));
        }
        committer.markBatchFinished();
    }
}
