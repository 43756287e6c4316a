// What differs if the log is in a database. A restored Raft member with a large revision stands in for an instance.
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { base64, openConsole, startMember, until } from './harness.js';

test('the console of a store in a database', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-console-'));
  t.after(() => rm(folder, { recursive: true }));
  const member = await startMember(t);
  await member.put('key', 'before');
  await member.ctl('snapshot', 'save', join(folder, 'snapshot'));
  await member.restore(join(folder, 'snapshot'), '--bump-revision=22098765432100', '--mark-compacted');
  const page = await openConsole(t, member, '#/cluster');

  await t.test('shows no connections or lag for instances, also those of 0.0.8, which report no kind of log', async () => {
    for (const [name, body, peerURLs] of [['present', 'quorate_log_info{kind="database"} 1\n', ['http://other:2380']], ['earlier', '', []]]) {
      await page.route('**/metrics', (route) => route.fulfill({ body }));
      await page.route('**/v3/cluster/member/list', (route) =>
        route.fulfill({ json: { members: [{ ID: '10', name, peerURLs, clientURLs: ['http://other:2379'] }] } }));
      const row = page.getByRole('row').filter({ hasText: name });
      await row.waitFor();
      assert.deepEqual(await row.getByRole('cell').allTextContents(), [name, 'a', 'instance', 'not checked', '–', '–', 'http://other:2379']);
    }
  });

  await t.test('shows the state of the database, and what is unknown', async () => {
    for (const [up, bytes, standby, state, tables] of [[1, 4096, 0, 'Available', 'standby: no'], [0, NaN, NaN, 'Unavailable', 'standby: unknown']]) {
      const body = Object.entries({ up, lag_seconds: 7.5, losses_total: 2, size_bytes: bytes, synchronous_standby: standby })
        .map(([name, value]) => `quorate_database_${name} ${value}\n`).join('');
      await page.route('**/metrics', (route) => route.fulfill({ body }));
      await page.getByRole('group', { name: 'Tables' }).getByText(tables).waitFor();
      assert.equal(await page.getByRole('group', { name: 'Database' }).textContent(), `Database${state}caught up 7 s ago; losses: 2`);
      await page.unroute('**/metrics');
    }
  });

  await t.test('shows revisions of 14 digits exactly, and compares them in an edit', async () => {
    const { revision } = (await member.put('key', 'after')).header;
    assert.equal(revision.length, 14);
    const figure = page.getByRole('group', { name: 'Revision' }).locator('.figure');
    await until('the revision', async () => (await figure.textContent()).replace(/\D/g, '') === revision);

    await page.goto(`${member.url}/console/#/keys`);
    await page.getByRole('link', { name: 'key', exact: true }).click();
    await page.getByText(`at revision ${revision}`, { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Restore version 1' }).click();
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('button', { name: 'Save changes' }).click();
    await until('the earlier value', async () => (await member.call('/v3/kv/range', { key: base64('key') })).kvs[0].value === base64('before'));
  });
});
