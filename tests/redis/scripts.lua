-- Each line is a script; it gets the key "k" and two arguments, the second of bytes that are not text.
return {KEYS, ARGV, #ARGV[2], _VERSION, redis.REDIS_VERSION}
return {1, 2.9, -2.9, 2^53, 1e30, true, false, "x", {{}}, nil, 5}
return {{ok = "fine"}, {err = "BAD thing"}, {double = 0.1}, {map = {a = 1}}, {set = {a = true}}, type}
return {redis.status_reply("A"), redis.error_reply("B c"), redis.error_reply("d"), redis.error_reply("-E f")}
return {tostring(10 / 2), 1e15 .. "", 2^53 .. "", 0.1 + 0.2 .. "", 1700000000000 * 4096 .. "", tostring(1 / 0), -7 % 3}
return string.format("%d %5d|%-5d|%05d %+d %.3d %x %#X %o %u %%", 1700000000000, 1, 2, -3, 4, "5", 2^40, 255, 8, 9.9)
return string.format("%s %q %.2f %g %e %c %x", "a", 'b"', 2.675, 1e20, 12345.678, 65, -1)
return {tonumber("0x10"), tonumber(" 12 "), tonumber("z", 36), math.floor(-0.5), table.getn({1, 2}), unpack({3, 4})}
local t = {} for i = 1, 7000 do t[i] = i end return redis.call("rpush", "k", unpack(t))
local t = {} for i = 1, 9000 do t[i] = i end return unpack(t)
redis.call("rpush", "k", 1700000000000 * 4096 + 1, 0.1, 1e21, 3) return redis.call("lrange", "k", 0, -1)
return {redis.call("set", "k", ARGV[2]).ok, redis.call("get", "k"), tostring(redis.call("get", "none"))}
redis.call("zadd", "k", 1.5, "a") return {redis.call("zscore", "k", "a"), redis.call("zrange", "k", 0, -1, "withscores")}
redis.call("hset", "k", "a", 1) return {redis.call("hgetall", "k"), redis.call("hmget", "k", "x", "a")}
for i = 1, 350 do redis.call("xadd", "k", "maxlen", "~", 120, i, "f", "v") end return redis.call("xlen", "k")
redis.call("select", 1) return redis.call("set", "k", 1)
redis.call("set", "k", "x") return redis.call("incr", "k")
redis.call("set", "k", "x") return {redis.pcall("lpop", "k").err, pcall(redis.call, "lpop", "k")}
return redis.call("blpop", "k", 0)
return {redis.pcall("bzpopmin", "k", 0), redis.pcall("brpoplpush", "k", "l", 0), redis.pcall("blmove", "k", "l", "left", "left", 0)}
return {redis.pcall("blmpop", 0, 1, "k", "left"), redis.pcall("bzmpop", 0, 1, "k", "min"), redis.pcall("xread", "block", 0, "streams", "k", 0)}
return redis.call("nonsense")
return redis.call("get")
return redis.call()
return redis.call("get", {})
return redis.call("multi")
return {redis.sha1hex(ARGV[2]), redis.replicate_commands(), loadstring("return KEYS[1]")()}
return coroutine.wrap(function() coroutine.yield(redis.call("incr", "k")) end)()
error("stop")
error({err = "MINE stop"})
return nil + 1
return (
x = 1
return x
return os.time()
return io.open("/")
return cjson.encode({1, "a/b\n\0\127" .. ARGV[2], {}, {x = cjson.null}, true, 0.1, 2^53, {[3] = 1}, {[1.5] = 1}})
return cjson.encode({[100] = 1})
return cjson.encode(1 / 0)
return cjson.encode({type})
return cjson.encode({[true] = 1})
return cjson.encode(cjson.decode('{"delay":1,"attempts":[1,null,2.5e3],"id":"\\u00e9\\ud83d\\ude00\\\\u00e9\\u0022"}'))
return {cjson.decode("null") == cjson.null, (pcall(cjson.decode, "{"))}
return cmsgpack.pack(0, 127, 128, 256, 65536, 2^32, -1, -32, -33, -129, -32769, -2^31 - 1, 0.5, 0.1, 1e30, 1 / 0)
return cmsgpack.pack(nil, true, false, "", ARGV[2], ("x"):rep(32), ("x"):rep(256), {}, {1, {2}}, {a = 1}, {[2] = 1})
local t = {} for i = 1, 20 do t[i] = i end return {cmsgpack.pack(t), cmsgpack.unpack(cmsgpack.pack(t))}
local t = {} t[1] = t return cmsgpack.pack(t)
return cjson.encode({cmsgpack.unpack(cmsgpack.pack(-1, -200, 2^40, 0.5, 0.1, {a = {true, ("x"):rep(40)}}))})
return cmsgpack.unpack("\146\1")
return cmsgpack.unpack("\196\1a")
return struct.pack(">bBhH<iIl>i3fdxsc2c0", -1, 200, -2, 3, -4, 5, 2^40, 6, 0.5, 0.1, "s", "abc", "rest")
return {struct.size("bhi8d"), struct.unpack(">hBc0s<d", struct.pack(">hBc0s<d", -2, 3, "abc", "z", 7))}
return {struct.unpack("B", "ab", 2)}
return {struct.unpack("i", "a")}
return {struct.pack("q", 1)}
return {bit.tobit(2^32 + 5), bit.tobit(2.5), bit.bnot(0), bit.band(7, "6", 12), bit.bor(1, 2^31), bit.bxor(5, -1)}
return {bit.lshift(1, 33), bit.rshift(-1, 0), bit.rshift(-1, 4), bit.arshift(-16, 2), bit.rol(2^31, 1), bit.ror(1, 1)}
return {bit.bswap(0x12345678), bit.tohex(255), bit.tohex(-1, -4), bit.band(1700000000000 * 4096 + 7, 0xfff)}
return {bit.band({})}
return cjson.encode({tonumber("100000000", 16), tonumber("-1", 2), tonumber(" 0xfffffffff ", 16), tonumber(("z"):rep(20), 36), tonumber("2", 2)})
return {("hello"):sub(1, 2^32), ("hello"):sub(2^32), ("hello"):sub(-2^32), {("ab"):byte(1, 2^40)}, {("ab"):find("a", 2^32)}, {("ab"):match("a", 2^32)}}
return cjson.encode(cjson.decode('{"z":1,"id":2,"7":3,"2":4}'))
local t = {} for i, s in ipairs({'"\\ud83d"', '"\\ude00"', '007', '+1', '0x1f', '-inf', 'NaN', '.5', '1.', '{1:2}', '"a\nb"', '"1', '1 2', ("["):rep(1001) .. ("]"):rep(1001)}) do local ok, v = pcall(cjson.decode, s) t[i] = ok and tostring(v) end return t
return {{pcall(setmetatable, _G, {})}, {pcall(rawset, _G, "x", 1)}, {pcall(function() getmetatable(_G).__index = {} end)}, type((loadstring(string.dump(function() end))))}
local t = {1} t.a, t.b = t, t return {t, pcall(cjson.encode, t)}
local t = {} for i = 1, 7997 do t[i] = i end return redis.call("rpush", "k", unpack(t))
return {(pcall(cmsgpack.unpack, ("\1"):rep(9000))), (pcall(cmsgpack.unpack, ("\145"):rep(20000))), (pcall(struct.unpack, ("b"):rep(9000), ("a"):rep(9000)))}
local t = {} for _, n in ipairs({50, 300, 1000, 5000}) do for i = 1, 90 do redis.call("xadd", n, "maxlen", "~", 10, i, "f", ("v"):rep(n)) t[#t + 1] = redis.call("xlen", n) end end return t
local t = {} for i = 1, 513 do redis.call("sadd", "s", -i) redis.call("hset", "h", i, 1) redis.call("zadd", "z", 1, i) for _, k in ipairs({"s", "h", "z"}) do t[#t + 1] = redis.call(k .. "scan", k, 0)[1] == "0" end end redis.call("del", "h") return t
redis.call("sadd", "k", 10, -3, 9) return {redis.call("smembers", "k"), redis.call("sunion", "k", "k"), redis.call("sscan", "k", 0, "count", 1)}
return {math.random(1e10) > 0, math.random(2^32 + 1), math.random(3.9, 3), math.random() < 1, string.format("%u", 1.7e19)}
