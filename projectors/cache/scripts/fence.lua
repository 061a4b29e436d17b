-- Raises the term of a view. Terms have one width, so their texts are ordered like their numbers.
-- KEYS  term   ARGV  1 term
-- Returns 1. If the view has a higher term, returns the error "TERM <stored>" and changes nothing.
local stored = redis.call('GET', KEYS[1]) or ''
if stored > ARGV[1] then return redis.error_reply('TERM ' .. stored) end
redis.call('SET', KEYS[1], ARGV[1])
return 1
