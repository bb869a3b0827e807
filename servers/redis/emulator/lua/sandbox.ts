/**
 * The Lua source of the scripting sandbox: the globals that scripts see, the script cache, and the locating of errors.
 * The chunk receives the libraries written in JavaScript, and returns the entry point `(action, …)`.
 */
export const SANDBOX: string = `
local visible, formatInteger, parseUnsigned = ...
for name in ([[_VERSION assert collectgarbage coroutine error gcinfo getmetatable ipairs math next pairs rawequal
  rawget rawset select setmetatable string table tonumber tostring type unpack xpcall]]):gmatch("%S+") do
  visible[name] = _G[name]
end

local READONLY = "Attempt to modify a readonly table"
local function refuse() error(READONLY, 2) end
local globals = setmetatable({}, {
  __index = setmetatable(visible, {
    __index = function(_, name) error("Script attempted to access nonexistent global variable '" .. name .. "'", 2) end,
  }),
  __newindex = refuse,
})
visible._G = globals

function visible.loadstring(source, name)
  -- Redis refuses bytecode. A leading space makes Lua parse it as source text, which fails.
  if type(source) == "string" and source:byte() == 27 then source = " " .. source end
  local chunk, problem = loadstring(source, name)
  if chunk then return setfenv(chunk, globals) end
  return nil, problem
end

-- redis.call raises its error as a table. As in Redis, pcall returns only the message from that table.
local function withMessage(ok, ...)
  local problem = ...
  if not ok and type(problem) == "table" and type(problem.err) == "string" then return false, problem.err end
  return ok, ...
end
function visible.pcall(...) return withMessage(pcall(...)) end

-- A C long has 32 bits in WebAssembly, too few for the times that scripts print with %d.
local format = string.format
function string.format(pattern, ...)
  local args, index = { ... }, 0
  pattern = string.gsub(pattern, "%%([-+ #0]*)(%d*)%.?(%d*)(.)", function(flags, width, digits, kind)
    if kind == "%" then return end
    index = index + 1
    local value = kind:find("[diouxX]") and tonumber(args[index])
    if not value then return end
    args[index] = formatInteger(value, kind, flags, width, digits)
    return "%s"
  end)
  return format(pattern, unpack(args, 1, select("#", ...)))
end

local function locate(problem)
  local message = type(problem) == "table" and (problem.err or "ERR unknown error") or "ERR " .. tostring(problem)
  for level = 2, math.huge do
    local frame = debug.getinfo(level, "Sl")
    if not frame or frame.source == "@user_script" then return { message = message, line = frame and frame.currentline } end
  end
end

local scripts, actions = {}, {}
function actions.flush() scripts = {} end
function actions.has(hash) return scripts[hash] ~= nil end
function actions.load(hash, source)
  local script, problem = visible.loadstring(source, "@user_script")
  scripts[hash] = script
  return problem
end
function actions.run(hash, keys, args)
  visible.KEYS, visible.ARGV = keys, args
  local ok, result = xpcall(scripts[hash], locate)
  if ok then return { value = result } end
  return type(result) == "table" and result or { message = "ERR " .. result }
end

getmetatable(globals).__metatable = setmetatable({}, { __newindex = refuse })
for name, change in pairs({ setmetatable = setmetatable, rawset = rawset }) do
  visible[name] = function(target, ...)
    if target == globals or target == getmetatable(globals) then error(READONLY, 0) end
    return change(target, ...)
  end
end

-- Numbers in other bases and positions in strings also have 64 bits in Redis.
function visible.tonumber(text, base)
  local value = tonumber(text, base)
  return value and base and tonumber(base) ~= 10 and parseUnsigned(tostring(text), math.floor(base)) or value
end
local function clamp(position)
  local value = tonumber(position)
  return value and value >= 2^31 and value < 2^63 and 2^31 - 1 or position
end
local sub, byte, find, match = string.sub, string.byte, string.find, string.match
function string.sub(text, first, last) return sub(text, clamp(first), clamp(last)) end
function string.byte(text, first, last) return byte(text, clamp(first), clamp(last)) end
function string.find(text, pattern, first, isPlain) return find(text, pattern, clamp(first), isPlain) end
function string.match(text, pattern, first) return match(text, pattern, clamp(first)) end
-- As in Redis, math.random uses only the low 32 bits of a bound such as 1e10.
local random, tobit = math.random, visible.bit.tobit
local function low(...) if select("#", ...) > 0 then return tobit((math.modf(...))), low(select(2, ...)) end end
function math.random(...) return random(low(...)) end
return function(action, ...) return actions[action](...) end
`;
