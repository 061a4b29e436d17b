-- Reads documents of one lookup from the live generation, in the order of their ids.
-- KEYS  live, absent (see slots.go)
-- ARGV  1 prefix of the view's keys   2 lookup   3 value   4 id after which to begin, or ''
--       5 maximum number of documents   6 maximum number of bytes; the first document may be larger
-- Returns live, writes, term, 1 if there are more documents, else 0, and then the id and the value of each document.
-- The value is false if the document is missing. Returns an empty list if no generation is live.
local live = redis.call('GET', KEYS[1])
if not live then return {} end
local generation = ARGV[1] .. 'g' .. string.match(live, '^%d+') .. ':'
local from = '-'
if ARGV[4] ~= '' then from = '(' .. ARGV[4] end
local limit, most = tonumber(ARGV[5]), tonumber(ARGV[6])
local ids = redis.call('ZRANGEBYLEX', generation .. 'l:' .. ARGV[2] .. ':' .. ARGV[3], from, '+', 'LIMIT', 0, limit + 1)
local answer, bytes = {live, redis.call('GET', generation .. 'writes'), redis.call('GET', ARGV[1] .. 'term'), 0}, 0
for i, id in ipairs(ids) do
  local value = i <= limit and redis.call('GET', generation .. 'd:' .. id)
  if value then bytes = bytes + #value end
  if i > limit or (i > 1 and bytes > most) then
    answer[4] = 1
    break
  end
  answer[#answer + 1] = id
  answer[#answer + 1] = value
end
return answer
