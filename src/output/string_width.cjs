// string-width takes about 30 ms to load, and nearly all text is ASCII. Only `require` can defer that in synchronous code.
exports.stringWidth = (text) => require('string-width').default(text)
