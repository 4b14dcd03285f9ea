// The service of RouteApplicationsIT: Socket.IO and HTTP on port 8000, HTTP/2 on 9000, and HTTPS on 8443.
const fs = require("fs");
const task = require("os").hostname();

// Records each POST outside the cluster, and holds it until the test creates a file for its round.
function respond(request, response) {
  if (request.method !== "POST") return response.end(`${task} ${request.socket.servername}`);
  const [round, id] = request.url.split("/").slice(-2);
  fs.appendFileSync("/shared/deliveries", `${round}/${id} ${task}\n`);
  request.resume();
  const timer = setInterval(() => {
    if (!fs.existsSync(`/shared/finish-${round}`)) return;
    clearInterval(timer);
    response.end();
  }, 200);
}

const server = require("http").createServer(respond).listen(8000);
new (require("socket.io").Server)(server).on("connection", (socket) => socket.on("task", (reply) => reply(task)));
require("http2").createServer(respond).listen(9000);
const tls = { key: fs.readFileSync("/shared/task.key"), cert: fs.readFileSync("/shared/task.crt") };
require("https").createServer(tls, respond).listen(8443);
