// Return a `Date` whose clock has stopped at `now`.
(NativeDate, now) => {
  function Date(...parts) {
    if (!new.target) return new NativeDate(now).toString();
    return Reflect.construct(NativeDate, parts.length ? parts : [now], new.target);
  }
  Date.prototype = NativeDate.prototype;
  Date.prototype.constructor = Date;
  Date.now = () => now;
  Date.parse = NativeDate.parse;
  Date.UTC = NativeDate.UTC;
  return Date;
}
