import js from '@eslint/js';
import globals from 'globals';

// The files under src run in a browser. All others may also use Node.js.
export default [
  js.configs.recommended,
  { languageOptions: { globals: globals.browser }, rules: { eqeqeq: 'error', 'no-var': 'error', 'prefer-const': 'error' } },
  { ignores: ['src/**'], languageOptions: { globals: globals.node } },
];
