package access

import (
	"context"
	"log/slog"
	"time"
)

// Audit writes a record with the message "audit" at the level Info, even if the log has a higher level. The attributes
// must contain no body, query or credential.
func Audit(ctx context.Context, log *slog.Logger, attrs ...slog.Attr) {
	record := slog.NewRecord(time.Now(), slog.LevelInfo, "audit", 0)
	record.AddAttrs(attrs...)
	_ = log.Handler().Handle(ctx, record) // a failure of the log cannot be logged
}
