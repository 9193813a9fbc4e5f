/** Finds out whether this node, its disk or its links are impaired, and sends away the clients that would wait for ever. */
export { HealthMonitor } from './health-monitor.ts';
