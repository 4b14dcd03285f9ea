// Manages Swarm objects with dockerode. $IMAGE is a web server image.
const assert = require('assert');
const Docker = require('dockerode');

const image = process.env.IMAGE;
const docker = new Docker({ socketPath: process.env.DOCKER_HOST.replace('unix://', '') });
const base64 = (text) => Buffer.from(text).toString('base64');

// Polls until the condition is true. The calling test enforces the timeout.
async function eventually(what, found) {
  while (!(await found())) {
    await new Promise((again) => setTimeout(again, 200));
  }
  console.log(what);
}

async function running(service) {
  const filters = JSON.stringify({ service: [service.id], 'desired-state': ['running'] });
  return (await docker.listTasks({ filters })).filter((task) => task.Status.State === 'running');
}

async function logs(service) {
  const stream = await service.logs({ stdout: true, stderr: true });
  return Buffer.isBuffer(stream) ? stream.toString() : String(stream);
}

async function main() {
  assert((await docker.swarmInspect()).JoinTokens.Worker.startsWith('SWMTKN-1-'));
  const [node] = await docker.listNodes();
  await docker.getNode(node.ID).update({ version: node.Version.Index, ...node.Spec, Labels: { by: 'dockerode' } });
  assert.deepStrictEqual((await docker.getNode(node.ID).inspect()).Spec.Labels, { by: 'dockerode' });

  const network = await docker.createNetwork({ Name: 'ode-net', Driver: 'overlay', Attachable: true });
  const secret = await docker.createSecret({ Name: 'ode-secret', Data: base64('hidden') });
  const config = await docker.createConfig({ Name: 'ode-config', Data: base64('shown') });
  const spec = {
    Name: 'ode-web',
    Labels: { by: 'dockerode' },
    TaskTemplate: {
      ContainerSpec: {
        Image: image,
        Command: ['sh', '-c', 'cat /run/secrets/ode-secret /ode-config; echo; exec sleep 1000'],
        Secrets: [{ SecretID: secret.id, SecretName: 'ode-secret', File: { Name: 'ode-secret', UID: '0', GID: '0', Mode: 0o444 } }],
        Configs: [{ ConfigID: config.id, ConfigName: 'ode-config', File: { Name: '/ode-config', UID: '0', GID: '0', Mode: 0o444 } }],
      },
      Networks: [{ Target: network.id }],
    },
    Mode: { Replicated: { Replicas: 1 } },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 18082 }] },
  };
  const service = docker.getService((await docker.createService(spec)).id);
  await eventually('runs', async () => (await running(service)).length === 1);
  await eventually('logs', async () => (await logs(service)).includes('hiddenshown'));

  const before = await service.inspect();
  await service.update({ version: before.Version.Index, ...spec, Mode: { Replicated: { Replicas: 2 } } });
  await eventually('scaled', async () => (await running(service)).length === 2);

  await service.remove();
  assert.deepStrictEqual(await docker.listServices({ filters: JSON.stringify({ name: ['ode-web'] }) }), []);
  for (const each of [secret, config, network]) {
    await each.remove();
  }
}

main().catch((failure) => {
  console.error(failure);
  process.exit(1);
});
