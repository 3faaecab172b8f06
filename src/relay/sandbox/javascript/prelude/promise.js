// Without this, a promise would be sent as `{}`.
Promise.prototype.toJSON = () => { throw TypeError("a promise cannot be sent; remove async"); };
