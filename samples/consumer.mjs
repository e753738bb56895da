// Reads a named subscription over the HTTP API, and handles each message at least once.
//
// Usage: node consumer.mjs http://127.0.0.1:7780 TOPIC SUBSCRIPTION
// If the node requires a token, set GOSSIP_TOKEN.
import { setTimeout as sleep } from "node:timers/promises";

// Replace this with your own code. If it throws, the message is delivered again.
async function handle(data, headers) {
  await new Promise((resolve) => process.stdout.write(Buffer.concat([data, Buffer.from("\n")]), resolve));
}

async function request(method, url, body) {
  const token = process.env.GOSSIP_TOKEN;
  const headers = { Accept: "text/event-stream", ...(token && { Authorization: `Bearer ${token}` }) };
  const response = await fetch(url, { method, headers, body });
  if (!response.ok) {
    const { status } = response;
    throw Object.assign(new Error(`${status} ${await response.text()}`), { status });
  }
  return response;
}

// Yields the fields of each server-sent event.
async function* events(response) {
  let rest = "";
  for await (const text of response.body.pipeThrough(new TextDecoderStream())) {
    const blocks = (rest + text).split("\n\n");
    rest = blocks.pop();
    for (const block of blocks) {
      const fields = Object.fromEntries(block.split("\n").map((line) => line.split(/: (.*)/s)));
      if (fields.data) yield fields;
    }
  }
}

async function consume(topicUrl, name) {
  for await (const event of events(await request("GET", `${topicUrl}/stream?name=${name}`))) {
    const message = JSON.parse(event.data);
    if (event.event === "error") throw new Error(message.message);
    if (event.event === "payload") {
      const data = "data" in message ? Buffer.from(message.data) : Buffer.from(message.base64, "base64");
      await handle(data, message.headers ?? {});
    }
    if (event.id) {
      const position = JSON.stringify({ position: event.id });
      await (await request("PUT", `${topicUrl}/subscriptions/${name}`, position)).text();
    }
  }
}

const [api, topic, subscription] = process.argv.slice(2);
if (!subscription) {
  console.error("Usage: node consumer.mjs API_URL TOPIC SUBSCRIPTION");
  process.exit(1);
}
const topicUrl = `${api.replace(/\/$/, "")}/topics/${encodeURIComponent(topic)}`;
for (;;) {
  try {
    await consume(topicUrl, encodeURIComponent(subscription));
  } catch (error) {
    console.error(error.cause?.message ?? error.message);
    // 409 means that another reader is still connected, and 429 asks to slow down.
    if (error.status < 500 && ![409, 429].includes(error.status)) process.exit(1);
  }
  await sleep(1000);
}
