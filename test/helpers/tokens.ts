/** Returns an unsigned JWT. @param lifetime in seconds from now */
export function createToken(lifetime: number): string {
  const claims = JSON.stringify({exp: Date.now() / 1000 + lifetime})
  return `s3cret.${Buffer.from(claims).toString('base64url')}.`
}
