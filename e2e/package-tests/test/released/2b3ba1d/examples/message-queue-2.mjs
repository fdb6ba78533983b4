import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";

const queue = await createMessageQueue();
const { address } = await serveKafka(queue, { port: 0 });
console.log(address); // For KafkaJS: new Kafka({ brokers: [address] })
await queue.stop();
