/** How RabbitMQ's management API and its AMQP 1.0 clients see a node. */
export function nodeName(node: number): string {
  return `flotilla@${node}`;
}
