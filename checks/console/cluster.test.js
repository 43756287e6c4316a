// The view of the cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { base64, openConsole, screenshot, startCluster, startMember, until } from './harness.js';

test('the view of the cluster', async (t) => {
  const members = await startCluster(t);
  const [own, other, third] = members;
  const ids = await Promise.all(members.map(async (member) => (await member.call('/v3/maintenance/status')).header.member_id));
  const page = await openConsole(t, own, '#/cluster');
  const region = (name) => page.getByRole('region', { name });
  const cells = (member) => region('Members').getByRole('row').filter({ hasText: member.url }).getByRole('cell').allTextContents();
  const leader = () => page.getByRole('group', { name: 'Leader' }).locator('.figure').textContent();

  /** Waits until `member` leads and the page shows `condition`. A busy machine may cause other elections meanwhile. */
  const whileLeading = (member, what, condition) => until(what, async () => {
    const targetID = ids[members.indexOf(member)];
    const status = await own.call('/v3/maintenance/status');
    if (status.leader !== targetID) await members[ids.indexOf(status.leader)].call('/v3/maintenance/transfer-leadership', { targetID });
    return await leader() === member.name && condition();
  });

  await t.test('follows a change of the leader, and shows lag only where it is known', async () => {
    await whileLeading(other, 'a follower without figures of lag', async () =>
      (await cells(other))[2] === 'leader' && (await cells(third)).slice(2, 5).join() === 'follower,connected,unknown');
    await whileLeading(own, 'a leader with figures of lag', async () =>
      (await cells(other)).slice(2, 5).join() === 'follower,connected,0 entries');
    assert.equal((await cells(own))[1], BigInt(ids[0]).toString(16));
    assert.match(await page.getByRole('group', { name: 'Size' }).textContent(), /B of 2\.0 GiB/);
  });

  await t.test('plots requests and their latency', async () => {
    const legend = (name) => page.getByRole('figure', { name }).textContent();
    await until('rates and latencies above zero', async () => {
      await own.put('a', 'b');
      await own.call('/v3/kv/range', { key: 'YQ==' });
      return /Reads: [0.]*[1-9].*Writes: [0.]*[1-9]/.test(await legend('Requests per second'))
        && /Mean: [0.]*[1-9].*percentile: [1-9]/.test(await legend('Latency'));
    });
    assert.equal(await page.locator('figure canvas').count(), 2);
    await screenshot(page, 'cluster');
  });

  await t.test('keeps the id of a member on one line of a narrow screen', async () => {
    const wide = page.viewportSize();
    await page.setViewportSize({ width: 390, height: 800 });
    await until('one line', () => region('Members').locator('code').first().evaluate((id) => id.getClientRects().length === 1));
    await screenshot(page, 'cluster-narrow');
    await page.setViewportSize(wide);
  });

  await t.test('derives exact figures from two readings', async () => {
    const [steady, restarted] = await page.evaluate(async () => {
      const { traffic } = await import('./metrics.js');
      const reading = (seconds, n) => ({
        seconds,
        samples: new Map(Object.entries({
          count: [[{ type: 'Range', success: 'true' }, 90], [{ type: 'Put', success: 'true' }, 8], [{ type: 'Put', success: 'false' }, 2]],
          sum: [[{}, 0.25]],
          bucket: [[{ le: '0.001' }, 98], [{ le: '0.002' }, 99], [{ le: '0.004' }, 100], [{ le: '+Inf' }, 100]],
        }).map(([suffix, samples]) =>
          [`etcd_server_request_duration_seconds_${suffix}`, samples.map(([labels, value]) => ({ labels, value: n * value }))])),
      });
      return [traffic(reading(10, 1), reading(12, 2)), traffic(reading(10, 2), reading(12, 1))];
    });
    assert.deepEqual(steady, { rates: [45, 5, 1], latencies: [2.5, 2] });
    assert.deepEqual(restarted, { rates: [null, null, null], latencies: [null, null] });
  });

  await t.test('finds each problem beyond its limit, and none at it', async () => {
    // Replaces figures of the member's real metrics, so that a wrong name of a metric fails too.
    const found = (changes) => page.evaluate(async (figures) => {
      const [{ readMetrics, select }, { problems }] = await Promise.all([import('./metrics.js'), import('./problems.js')]);
      const metrics = await readMetrics(new AbortController().signal);
      for (const [name, value, labels, added] of figures) {
        if (added) metrics.samples.set(name, [{ labels, value }]);
        else select(metrics, name, labels)[0].value = value;
      }
      return [...problems(metrics, [], new Map([['b', 'other']]))].join();
    }, [['etcd_network_active_peers', 1, { Remote: 'b' }, true], ['etcd_server_quota_backend_bytes', 1e9],
      ['etcd_server_has_leader', 1], ['etcd_disk_wal_fsync_duration_seconds_count', 0], ...changes]);
    const syncs = (all, slow, verySlow) => [['etcd_disk_wal_fsync_duration_seconds_count', all],
      ...[['0.128', slow], ['0.512', verySlow]].map(([le, count]) => ['etcd_disk_wal_fsync_duration_seconds_bucket', all - count, { le }])];
    const certificate = { subject: 'CN=a', file: 'a.crt' };
    for (const [text, figures] of [
      [/^other is 5001 entries behind/, (n) => [['quorate_follower_lag_entries', 5000 + n, { To: 'b' }, true]]],
      [/^The store takes 80 %/, (n) => [['etcd_mvcc_db_total_size_in_bytes', 8e8 + n]]],
      [/^Keys and leases take 71 %/, (n) => [['quorate_memory_limit_bytes', 100, { share: 'keys' }], ['quorate_memory_used_bytes', 70 + n, { share: 'keys' }],
        ['etcd_debugging_mvcc_keys_total', 1e6]]],
      [/^21 revisions for 10 keys/, (n) => [['etcd_mvcc_db_total_size_in_use_in_bytes', 6e8], ['etcd_debugging_mvcc_keys_total', 10],
        ['etcd_debugging_mvcc_compact_revision', 100], ['etcd_debugging_mvcc_current_revision', 120 + n]]],
      [/^51 % of the syncs took over 0.128 s/, (n) => syncs(100, 50 + n, 0)],
      [/^1 % of the syncs took over 0.512 s/, (n) => syncs(1000, 20, 10 + n)],
      [/^100 % of the syncs/, (n) => syncs(4 + n, 4 + n, 4 + n)],
      [/^The volume lacks 1 MiB/, (n) => [['quorate_disk_replacement_missing_bytes', n, {}, true]]],
      [/^A backup is overdue/, (n) => [['quorate_backup_overdue', n, {}, true]]],
      [/^This member cannot write to its backup/, (n) => [['quorate_backup_directory_unusable', n, {}, true]]],
      [/^The certificate CN=a in a.crt is valid only until Fri, 02 Jan 1970/, (n) => [['quorate_certificate_expiry_timestamp_seconds', 86400, certificate, true],
        ['quorate_certificate_renew_by_timestamp_seconds', n ? 1 : 1e11, certificate, true]]],
      [/^On this member, no file. Remedy: add it/, (n) => n ? [['quorate_certificate_problem', 1, { problem: 'no file', remedy: 'add it' }, true]] : []],
      [/^On this member, data is kept. Remedy: read it/, (n) => n ? [['quorate_autopilot_problem', 1, { problem: 'data is kept', remedy: 'read it' }, true]] : []],
    ]) {
      assert.equal(await found(figures(0)), '');
      assert.match(await found(figures(1)), text);
    }
  });

  await t.test('shows an alarm until it is disarmed', async () => {
    const alarm = (action) => until(action, () => own.call('/v3/maintenance/alarm', { action, memberID: ids[1], alarm: 'NOSPACE' }));
    await region('Problems').getByText('This member sees no problem.').waitFor();
    await alarm('ACTIVATE');
    await region('Problems').getByText('The alarm NOSPACE of m2').waitFor();
    await page.emulateMedia({ colorScheme: 'dark' });
    await screenshot(page, 'cluster-alarm-dark');
    await alarm('DEACTIVATE');
    await region('Problems').getByText('This member sees no problem.').waitFor();
  });

  await t.test('shows that a stopped member falls behind', async () => {
    await third.stop();
    await until('a write', () => own.put('a', 'c'));
    await whileLeading(own, 'lag', async () => /^not connected,[1-9][\d,]* entr/.test((await cells(third)).slice(3, 5).join()));
    await region('Problems').getByText('m3 is not connected.').waitFor();
  });

  await t.test('works without a majority, and drops its figures when the member is gone', async () => {
    await other.stop();
    await page.getByRole('alert').filter({ hasText: 'This member knows no leader' }).waitFor();
    assert.equal(await leader(), 'None');
    await screenshot(page, 'cluster-no-leader-dark');
    await own.stop();
    await page.getByRole('alert').filter({ hasText: 'Cannot read the status' }).waitFor();
    await region('Problems').getByText('Unknown.').waitFor();
    assert.equal(await page.getByRole('group', { name: 'Leader' }).count(), 0);
  });
});

test('shows that keys fill their share of the memory, until they are compacted', async (t) => {
  const member = await startMember(t, ['--memory-budget-bytes=33554432']);
  const page = await openConsole(t, member, '#/cluster');
  const problem = page.getByRole('alert').filter({ hasText: /share of the memory.*raise the heap size/ });
  await page.getByRole('group', { name: 'Memory of keys' }).getByText(/B of 6\.4 MiB/).waitFor();
  assert.equal(await problem.count(), 0);

  await assert.rejects(async () => {
    for (let i = 0; i < 200; i++) await member.put(`long${i}`.padEnd(20000, 'k'), '');
  }, /database space exceeded/);
  await problem.waitFor();

  await member.call('/v3/kv/deleterange', { key: base64('l'), range_end: base64('m') });
  const { header } = await member.call('/v3/maintenance/status');
  await member.call('/v3/kv/compaction', { revision: header.revision, physical: true });
  await problem.waitFor({ state: 'detached' });
});
