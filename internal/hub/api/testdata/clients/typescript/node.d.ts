// The little that main.ts needs of Node.js. Its complete types take longer to check than everything else.
declare const process: { env: Record<string, string> };
declare module "node:fs" {
  export function readFileSync(path: string): Uint8Array<ArrayBuffer>;
}
