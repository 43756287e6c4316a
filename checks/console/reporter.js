// Prints a line for each test, which .ci/run counts. A skipped test and a file without tests fail; Node.js would pass both.
export default async function* report(events) {
  for await (const { type, data } of events) {
    if (type !== 'test:pass' && type !== 'test:fail') continue;
    let problem = type === 'test:fail' ? 'has failed' : '';
    if (data.skip || data.todo) problem = 'was skipped';
    else if (!problem && data.name.endsWith('.test.js')) problem = 'has no test';
    if (problem) process.exitCode = 1;
    yield problem ? `FAILED: console: "${data.name}" ${problem}\n` : `PASSED: console: ${data.name}\n`;
  }
}
