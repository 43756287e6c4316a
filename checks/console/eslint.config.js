// Paths are relative to the top of the repository, where dev/test/console runs ESLint.
import js from '@eslint/js';
import globals from 'globals';

const asText = 'Keys and values are shown as text: build elements with dom.js.';

export default [
  js.configs.recommended,
  {
    rules: {
      eqeqeq: 'error',
      'no-eval': 'error',
      'no-implied-eval': 'error',
      'no-new-func': 'error',
      'no-var': 'error',
      'prefer-const': 'error',
      'no-restricted-properties': [
        'error',
        ...['innerHTML', 'outerHTML', 'insertAdjacentHTML'].map((property) => ({ property, message: asText })),
        { object: 'document', property: 'write', message: asText },
      ],
    },
    languageOptions: { globals: globals.browser }, // also in tests, which hand functions to the browser
  },
  { files: ['checks/**'], languageOptions: { globals: globals.node } },
];
