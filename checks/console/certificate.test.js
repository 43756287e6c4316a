import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { openConsole, screenshot, startCluster } from './harness.js';

test('says why a client certificate with a common name is refused, and what to do', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-console-'));
  t.after(() => rm(folder, { recursive: true, force: true }));
  // One certificate serves as that of the authority, the member and the browser.
  const [certPath, keyPath] = ['root.crt', 'root.key'].map((name) => join(folder, name));
  await promisify(execFile)('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '2',
    '-subj', '/CN=root', '-addext', 'subjectAltName=IP:127.0.0.1', '-out', certPath, '-keyout', keyPath]);
  const flags = ['--client-cert-auth', `--trusted-ca-file=${certPath}`, `--cert-file=${certPath}`, `--key-file=${keyPath}`];
  const [member] = await startCluster(t, 1, flags, true);
  await member.call('/v3/auth/user/add', { name: 'root', password: 'secret' });
  await member.call('/v3/auth/user/grant', { user: 'root', role: 'root' });
  await member.call('/v3/auth/enable');

  const url = member.secureUrl;
  const page = await openConsole(t, { url }, '', { ignoreHTTPSErrors: true, clientCertificates: [{ origin: url, certPath, keyPath }] });
  await page.getByRole('alert').filter({ hasText: /CommonName of client.*Use a client certificate without a common name/ }).waitFor();
  await screenshot(page, 'certificate');
});
