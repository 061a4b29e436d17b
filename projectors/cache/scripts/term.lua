-- Precedes each script that changes a view under a term. It removes the last key and the last argument.
-- KEYS  …, term   ARGV  …, expected term
-- If the view has another term or none, returns the error "TERM <stored>" and changes nothing.
local stored_term = redis.call('GET', table.remove(KEYS)) or ''
if stored_term ~= table.remove(ARGV) then return redis.error_reply('TERM ' .. stored_term) end
