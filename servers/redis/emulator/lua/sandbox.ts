/**
 * The Lua side of scripting: the globals that a script sees, the cache of scripts, and where an error happened. The
 * chunk takes the libraries that are written in JavaScript, and returns the entry point `(action, …)`.
 */
export const SANDBOX: string = `
local visible, formatInteger = ...
for name in ([[_VERSION assert collectgarbage coroutine error gcinfo getmetatable ipairs math next pairs rawequal
  rawget rawset select setmetatable string table tonumber tostring type unpack xpcall]]):gmatch("%S+") do
  visible[name] = _G[name]
end

local globals = setmetatable({}, {
  __index = setmetatable(visible, {
    __index = function(_, name) error("Script attempted to access nonexistent global variable '" .. name .. "'", 2) end,
  }),
  __newindex = function() error("Attempt to modify a readonly table", 2) end,
})
visible._G = globals

function visible.loadstring(...)
  local chunk, problem = loadstring(...)
  if chunk then return setfenv(chunk, globals) end
  return nil, problem
end

-- redis.call raises a table, and pcall gives its message.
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
return function(action, ...) return actions[action](...) end
`;
