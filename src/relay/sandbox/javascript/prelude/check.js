if (typeof handler != "function") throw "The script must declare a function handler(webhook).";
if (handler[Symbol.toStringTag]) throw "The handler cannot be async or a generator.";
