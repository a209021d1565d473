// Runs a real API server on the members, and gives it the objects of a small cluster.
import crypto from 'node:crypto';
import fs from 'node:fs';
import https from 'node:https';
import { json } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts, ROOT } from './rig.js';

const PROGRAM = process.env.KUBE_APISERVER ?? `${ROOT}build/reference/kube-apiserver`;
export const WITHOUT_API_SERVER =
  !fs.existsSync(PROGRAM) && 'run tests/compat/kube/build.sh, or set KUBE_APISERVER';
export const SECRET_DATA = btoa('correct horse');

/** Returns a function that sends a request to the API server. */
export async function startApiServer(rig, members) {
  const [port] = await freePorts(1);
  const [keyFile, tokenFile] = [`${rig.folder}/accounts.key`, `${rig.folder}/tokens.csv`];
  const { privateKey } = crypto.generateKeyPairSync('ec', { namedCurve: 'P-256' });
  fs.writeFileSync(keyFile, privateKey.export({ type: 'sec1', format: 'pem' }));
  fs.writeFileSync(tokenFile, 'admin,admin,1,system:masters\n');
  rig.start(
    PROGRAM,
    [
      `--etcd-servers=${members.map(({ url }) => url)}`,
      `--cert-dir=${rig.folder}/certificates`,
      '--bind-address=127.0.0.1',
      `--secure-port=${port}`,
      '--advertise-address=127.0.0.1',
      '--endpoint-reconciler-type=none',
      '--service-cluster-ip-range=10.96.0.0/16',
      `--service-account-key-file=${keyFile}`,
      `--service-account-signing-key-file=${keyFile}`,
      '--service-account-issuer=test',
      `--token-auth-file=${tokenFile}`,
      '--authorization-mode=RBAC',
      '--disable-admission-plugins=ServiceAccount',
    ],
    { stdio: 'ignore' },
  );

  const request = (method, path, body) =>
    new Promise((resolve, reject) => {
      const type =
        method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json';
      const headers = { Authorization: 'Bearer admin', 'Content-Type': type };
      https
        .request({ host: '127.0.0.1', port, method, path, headers, rejectUnauthorized: false })
        .on('response', async (response) => {
          const answer = await json(response).catch(() => ({}));
          if (response.statusCode < 300) resolve(answer);
          else reject(new Error(`${method} ${path}: ${answer.message}`));
        })
        .on('error', reject)
        .end(body && JSON.stringify(body));
    });
  for (let attempt = 1; ; attempt++) {
    try {
      await request('GET', '/readyz');
      return request;
    } catch (error) {
      if (attempt === 600) throw error;
      await pause(300);
    }
  }
}

function podTemplate(app, version) {
  const container = {
    name: app,
    image: `registry.example/${app}:${version}`,
    ports: [{ containerPort: 8080 }],
    resources: { requests: { cpu: '250m', memory: '128Mi' } },
    readinessProbe: { httpGet: { path: '/ready', port: 8080 } },
  };
  return { metadata: { labels: { app } }, spec: { containers: [container] } };
}

async function addApplication(request, namespace, app, replicas) {
  const core = `/api/v1/namespaces/${namespace}`;
  const deployments = `/apis/apps/v1/namespaces/${namespace}/deployments`;
  const metadata = { name: app };
  const template = podTemplate(app, '1.4.0');
  const selector = { matchLabels: { app } };
  await request('POST', deployments, { metadata, spec: { replicas: 2, selector, template } });
  await request('PATCH', `${deployments}/${app}`, {
    spec: { template: podTemplate(app, '1.4.1') },
  });
  await request('PATCH', `${deployments}/${app}`, {
    spec: { replicas, template: podTemplate(app, '1.5.0') },
  });
  await request('POST', `${core}/services`, { metadata, spec: { ports: [{ port: 80 }] } });
  await request('POST', `${core}/secrets`, { metadata, data: { password: SECRET_DATA } });
  await request('POST', `${core}/configmaps`, {
    metadata,
    data: { rules: 'allow all\n'.repeat(700) },
  });
  for (let at = 0; at < replicas; at++) {
    const name = `${app}-${at}`;
    await request('POST', `${core}/pods`, {
      metadata: { name, labels: { app } },
      spec: template.spec,
    });
    const involvedObject = { kind: 'Pod', namespace, name };
    await request('POST', `${core}/events`, {
      metadata: { name },
      involvedObject,
      reason: 'Scheduled',
    });
    if (at % 2 === 0)
      await request('PATCH', `${core}/pods/${name}/status`, { status: { phase: 'Running' } });
  }
}

export async function addWorkloads(request) {
  for (const [namespace, apps] of Object.entries({
    shop: ['web', 'cart', 'search'],
    billing: ['api'],
  })) {
    await request('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
    await Promise.all(apps.map((app) => addApplication(request, namespace, app, 12)));
  }
  for (let at = 1; at <= 12; at++) {
    const name = `node-${at}`;
    await request('POST', '/api/v1/nodes', { metadata: { name } });
    for (let beat = 0; beat < 6; beat++) {
      const conditions = [{ type: 'Ready', status: 'True', message: `heartbeat ${beat}` }];
      await request('PATCH', `/api/v1/nodes/${name}/status`, { status: { conditions } });
    }
  }
  await request('DELETE', '/api/v1/namespaces/shop/configmaps/cart');
}
