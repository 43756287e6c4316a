// Finding keys and locks, and the folder of a new key. One member and one browser serve all steps.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, base64, openConsole, screenshot, startMember, until } from './harness.js';

test('browsing and searching', async (t) => {
  const member = await startMember(t);
  const page = await openConsole(t, member, '#/keys');
  page.on('dialog', (dialog) => dialog.accept()); // the question before a draft is left
  t.afterEach(() => page.unrouteAll({ behavior: 'ignoreErrors' }));

  const button = (name) => page.getByRole('button', { name, exact: true });
  const row = (name) => page.locator('.tree a > span').getByText(name, { exact: true });
  const status = (text) => page.getByRole('status').filter({ hasText: text }).waitFor();
  const found = () => page.locator('.tree .key').allTextContents();
  const name = page.getByRole('textbox', { name: 'Key', exact: true });

  async function open(view, parameters = {}) {
    await page.goto('about:blank');
    await page.goto(`${member.url}/console/#/${view}?${new URLSearchParams(parameters)}`);
  }

  async function putAll(prefix, count) {
    for (let first = 0; first < count; first += 100) {
      const success = Array.from({ length: 100 }, (_, i) => ({ request_put: { key: base64(`${prefix}${first + i}`), value: base64('x') } }));
      await member.call('/v3/kv/txn', { success });
    }
  }

  const lock = async (text) => member.call('/v3/lock/lock', { name: base64(text), lease: (await member.call('/v3/lease/grant', { TTL: 3600 })).ID });

  /** Checks the page in both colour schemes, and in a narrow window. */
  async function inspect(picture) {
    for (const [colorScheme, width] of [['dark', 390], ['light', 1280]]) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize({ width, height: 800 });
      await screenshot(page, `${picture}-${colorScheme}`);
      await assertAccessible(page);
    }
  }

  await member.put('config/prod/db', 'pool: 20\nurl: postgres://DB1.example.com:5432/shop?sslmode=verify-full\n');
  await member.put('config/dev/db', 'url: postgres://db1-example.com');

  await t.test('the view of keys is accessible', async () => {
    await open('keys', { key: 'config/prod/db' });
    await page.getByText('The key was created.').waitFor();
    await inspect('browse');
  });

  await t.test('an untouched form for a new key follows the open folder', async () => {
    await open('keys', { prefix: 'config/prod/' });
    await button('New key').click();
    await row('config/').click();
    assert.equal(await name.inputValue(), 'config/');
    await row('dev/').click();
    await row('db').click();
    await button('New key').click();
    assert.equal(await name.inputValue(), 'config/dev/');
  });

  await t.test('a draft of a new key survives a change of the folder, and says where it began', async () => {
    await open('keys', { prefix: 'config/prod/' });
    await button('New key').click();
    await page.keyboard.type('timeout');
    await row('config/').click();
    await status('You began this key in config/prod/');
    assert.equal(await name.inputValue(), 'config/prod/timeout');
  });

  await t.test('a search names the keys that it covers', async () => {
    await open('keys', { prefix: 'config/dev/', part: 'prod' });
    await status(/^0 found in 1 key with the prefix config\/dev\/, by name$/);
  });

  await t.test('finds all uses of a host name, also in binary values, and shows them as text', async () => {
    await member.put('hosts/db1.example.com', '');
    await member.put('markup', '<img src=x>db1.example.com');
    await member.put('pod', Buffer.from('\xfe\x0fdb1.example.com', 'latin1'));
    await open('keys');
    await page.getByLabel('In values').check();
    await page.getByLabel('Part of a name or value').fill('db1.example.com');
    await page.keyboard.press('Enter');
    await status('4 found in 5 keys, by name and value');
    await page.reload(); // the address holds the search
    await status('4 found in 5 keys, by name and value');
    assert.deepEqual(await found(), [
      'config/prod/db …20 url: postgres://DB1.example.com:5432/shop?sslmode=v…',
      'hosts/db1.example.com',
      'markup <img src=x>db1.example.com',
      'pod \ufffd\\x0fdb1.example.com',
    ]);
    await inspect('browse-values');
    await open('keys', { part: '\\xfe\\x0f', values: 1 });
    await status('1 found in 5 keys');
    assert.deepEqual(await found(), ['pod \\xfe\\x0f']);
  });

  await putAll('filler/item', 3000);

  await t.test('a search in values keeps no large response, also if large values follow many small ones', async () => {
    for (let i = 10; i < 30; i++) await member.put(`filler/large${i}`, `${'x'.repeat(1_000_000)}${i % 10 === 9 ? 'needle' : ''}`);
    await open('keys', { prefix: 'filler/' });
    await page.evaluate(() => {
      const { parse } = JSON;
      globalThis.longest = 0;
      JSON.parse = (text) => ((globalThis.longest = Math.max(globalThis.longest, text.length)), parse(text));
    });
    await page.getByLabel('In values').check();
    await page.getByLabel('Part of a name').fill('needle');
    await page.keyboard.press('Enter');
    await status(/^2 found in 3,020 keys/);
    assert.deepEqual(await found(), [19, 29].map((i) => `large${i} …${'x'.repeat(20)}needle`));
    const longest = await page.evaluate(() => globalThis.longest);
    assert.ok(longest > 1_000_000 && longest <= 4 * 1024 * 1024, `a response had ${longest} bytes`);
  });

  await t.test('finds the holder of a lock behind thousands of keys, without its name', async () => {
    await lock('invoices');
    await open('leases');
    await page.getByRole('link', { name: 'invoices' }).click();
    await page.getByRole('cell', { name: 'holds' }).waitFor();
  });

  await t.test('a search for locks shows its progress, stops, and says that it has not finished', async () => {
    let requests = 0;
    await page.route('**/v3/kv/range', (route) => (++requests === 2 ? undefined : route.continue())); // the second page stays away
    await open('leases');
    await status(/^Searching: 0 found in 1,000 of 3,0\d\d keys$/);
    await until('the request for the second page', () => requests === 2);
    assert.equal(await page.getByRole('progressbar').evaluate((bar) => bar.position.toFixed(1)), '0.3');
    await inspect('browse-locks');
    await button('Stop').press('Enter');
    await status('Not finished: 0 found in 1,000 of');
    await page.keyboard.press('Enter'); // the focus is on "Search further"
    await status(/^1 found in 3,0\d\d keys$/);
  });

  await t.test('finds a lock whose lease is newer than the view', async () => {
    await open('leases');
    await page.getByRole('region', { name: 'All leases' }).getByRole('table').waitFor();
    await lock('a-late-lock');
    await page.getByLabel('Name begins with').fill('a-');
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: 'a-late-lock' }).waitFor();
  });

  await t.test('does not speak for members that have not reported', async () => {
    const list = await member.call('/v3/cluster/member/list');
    list.members.push({ ID: '10', name: 'silent' });
    await page.route('**/v3/cluster/member/list', (route) => route.fulfill({ json: list }));
    await open('cluster');
    await page.getByText('m1 reported no problem. The other members were not checked.').waitFor();
  });
});
