-- Runs commands on the keys of one view.
-- ARGV  for each command: the number of its words, then these words
local at = 1
while at <= #ARGV do
  local words = tonumber(ARGV[at])
  redis.call(unpack(ARGV, at + 1, at + words))
  at = at + 1 + words
end
return 1
