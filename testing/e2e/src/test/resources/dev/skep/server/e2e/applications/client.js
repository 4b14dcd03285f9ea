// Connects ten Socket.IO clients, and prints the task of each. Every connection uses the next node.
// Arguments: the URL, "cookies" or "defaults", the file with the CA, and the addresses of the nodes.
const [url, mode, ca, ...nodes] = process.argv.slice(2);
const { once } = require("events");
const agent = new (require("https").Agent)({ ca: require("fs").readFileSync(ca), keepAlive: false });
const connect = agent.createConnection.bind(agent);
let connections = 0;
agent.createConnection = (options, done) => connect({ ...options, host: nodes[connections++ % nodes.length] }, done);

async function run() {
  const socket = require("socket.io-client")(url, { agent, forceNew: true, withCredentials: mode === "cookies" });
  const failure = once(socket, "connect_error").then(([error]) => Promise.reject(error));
  await Promise.race([failure, Promise.all([once(socket, "connect"), once(socket.io.engine, "upgrade")])]);
  const task = await socket.timeout(20000).emitWithAck("task");
  socket.close();
  return task;
}

(async () => {
  for (let client = 0; client < 10; client++) console.log(await run());
  process.exit();
})();
