"""Lua scripts for operations that must be atomic. `KEYS[1]` is the stream and `ARGV[1]` is the group.

`XINFO` describes each item as a flat list of names and values, which the scripts turn into the table `info`.
"""

BACKLOG = """
if redis.call('EXISTS', KEYS[1]) == 0 then return {0, 0, 0} end
for _, group in ipairs(redis.call('XINFO', 'GROUPS', KEYS[1])) do
  local info = {}
  for at = 1, #group, 2 do info[group[at]] = group[at + 1] end
  if info['name'] == ARGV[1] then
    local unread = redis.call('XRANGE', KEYS[1], '(' .. info['last-delivered-id'], '+', 'COUNT', ARGV[2])
    local age = 0
    if #unread > 0 then
      local now = redis.call('TIME')
      age = now[1] * 1000 + math.floor(now[2] / 1000) - tonumber(string.match(unread[1][1], '^%d+'))
    end
    return {#unread, info['pending'], age}
  end
end
return {0, 0, 0}
"""
"""Return the unread count (up to `ARGV[2]`), the pending count and the age of the oldest unread entry in ms.

The script counts entries itself because the `lag` field that Redis reports is unreliable. That field is null after
entries are deleted and, before Redis 7.4.2, wrong after the stream is trimmed.
"""

REPAIR_GROUP = """
local function sortable(id)
  local first, second = string.match(id, '^(%d+)-(%d+)$')
  return string.rep('0', 20 - #first) .. first .. string.rep('0', 20 - #second) .. second
end
if redis.call('EXISTS', KEYS[1]) == 0 then return 0 end
local stream = redis.call('XINFO', 'STREAM', KEYS[1])
local last = ''
for at = 1, #stream, 2 do
  if stream[at] == 'last-generated-id' then last = sortable(stream[at + 1]) end
end
for _, group in ipairs(redis.call('XINFO', 'GROUPS', KEYS[1])) do
  local info = {}
  for at = 1, #group, 2 do info[group[at]] = group[at + 1] end
  if info['name'] == ARGV[1] and sortable(info['last-delivered-id']) > last then
    return redis.call('XGROUP', 'DESTROY', KEYS[1], ARGV[1])
  end
end
return 0
"""
"""Destroy the consumer group if its read position is past the stream's last ID. The next read recreates the group.

Otherwise, the group would skip every new entry whose ID is below that position. `sortable` pads both numbers of an ID
with zeros, so that IDs compare correctly as strings.
"""

REMOVE_CONSUMERS = """
local removed = 0
for _, consumer in ipairs(redis.call('XINFO', 'CONSUMERS', KEYS[1], ARGV[1])) do
  local info = {}
  for at = 1, #consumer, 2 do info[consumer[at]] = consumer[at + 1] end
  local named = ARGV[3] == '' or ARGV[3] == info['name']
  if named and info['pending'] == 0 and info['idle'] >= tonumber(ARGV[2]) then
    redis.call('XGROUP', 'DELCONSUMER', KEYS[1], ARGV[1], info['name'])
    removed = removed + 1
  end
end
return removed
"""
"""Remove consumers that have no pending messages and have been idle for `ARGV[2]` ms. If `ARGV[3]` is not empty, only
the consumer with that name can be removed.

Removing a consumer discards its pending messages, so the check and the removal must be atomic.
"""

ACK_AND_DELETE = """
local known = 0
for at = 2, #ARGV, 1000 do
  local last = math.min(at + 999, #ARGV)
  known = known + redis.call('XACK', KEYS[1], ARGV[1], unpack(ARGV, at, last))
  redis.call('XDEL', KEYS[1], unpack(ARGV, at, last))
end
return known
"""
"""Acknowledge and delete the stream entries whose IDs are in `ARGV[2]` and later arguments.

Return the number that were pending. The IDs go in batches of 1,000, because Lua's `unpack` has a size limit.
"""
