// `run lint` uses this from the root of the repository.
import js from '@eslint/js';
import globals from 'globals';

const libraries = { Chart: 'readonly', d3: 'readonly', Diff: 'readonly' };

export default [
  { ignores: ['src/console/web/kubernetes/schema.js'] },
  js.configs.recommended,
  {
    rules: {
      eqeqeq: 'error',
      'no-shadow': 'error',
      'prefer-const': 'error',
      'max-len': ['error', 100],
      'no-control-regex': 'off',
    },
  },
  {
    files: ['src/console/web/**'],
    languageOptions: { globals: { ...globals.browser, ...libraries } },
    rules: { 'max-lines': ['error', 250], 'max-depth': ['error', 3] },
  },
  {
    files: ['src/console/web/**'],
    ignores: ['src/console/web/base/dom.js'],
    rules: {
      'no-restricted-properties': ['error', { property: 'createElement', message: 'Use h().' }],
    },
  },
  {
    files: ['tests/e2e/console/**'],
    languageOptions: { globals: { ...globals.node, ...globals.browser } },
  },
];
