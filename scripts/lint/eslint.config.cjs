const js = require('@eslint/js')
const globals = require('globals')
const typescript = require('typescript-eslint')

const site = 'internal/hub/web/static/assets/*.js'

module.exports = [
  js.configs.recommended,
  { rules: { 'no-unused-vars': ['error', { caughtErrors: 'none' }] } },
  ...typescript.configs.recommended.map((config) => ({ ...config, files: ['**/*.ts'] })),
  { files: [site], languageOptions: { sourceType: 'script', globals: globals.browser } },
  { ignores: [site], languageOptions: { globals: globals.node } },
]
