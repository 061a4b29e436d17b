-- Stores the result of a check of evictions, unless another generation has taken the number.
-- KEYS  identity, writes, generations   ARGV  1 expected identity   2 number   3 record, or '' if keys may be missing
-- A loss deletes the count of writes, because a full Redis could refuse or evict a new key.
local identity = redis.call('GET', KEYS[1])
if identity and identity ~= ARGV[1] then return 0 end
if not identity or ARGV[3] == '' then return redis.call('DEL', KEYS[2]) end
return redis.call('HSET', KEYS[3], ARGV[2], ARGV[3])
