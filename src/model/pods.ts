/**
 * Maps between Kubernetes pods and node names. With the Cluster Operator and the Helm charts, a node's host name begins with
 * the name of its pod, as in `rabbit@mq-0.mq-headless.prod`.
 */

/**
 * The fields of a Kubernetes pod that rmqctl reads. Source:
 * https://kubernetes.io/docs/reference/kubernetes-api/workload-resources/pod-v1/
 */
export interface Pod {
  metadata: {name: string; namespace: string}
  spec: {containers: Array<{name: string; env?: Variable[]}>}
}

interface Variable {
  name: string
  value?: string
  valueFrom?: {fieldRef?: {fieldPath: string}}
}

/** Whether the value of -n may name a pod: `POD` or `rabbit@POD`. Plain `rabbit` means the serving node. */
export const mayNamePod = (node: string): boolean => node !== 'rabbit' && /^(rabbit@)?[^@.]+$/.test(node)

/** Extracts the pod name from a node name: `mq-0` for `mq-0`, `rabbit@mq-0` and `rabbit@mq-0.mq-headless.prod`. */
export const toPodName = (node: string): string => node.replace(/^.*@|\..*$/g, '')

/** Finds the broker's container in a pod. The operator and the Bitnami and CloudPirates charts all call it `rabbitmq`. */
export const findBrokerContainer = ({spec}: Pod) => spec.containers.find(({name}) => name === 'rabbitmq')

/**
 * Returns the name of the node on a pod, from its environment variables, or else RabbitMQ's default, `rabbit@POD`.
 * RABBITMQ_NODE_NAME is Bitnami's variable.
 *
 * @see https://kubernetes.io/docs/tasks/inject-data-application/define-interdependent-environment-variables/
 */
export function readNodeName(pod: Pod): string {
  const fields = new Map([
    ['metadata.name', pod.metadata.name],
    ['metadata.namespace', pod.metadata.namespace],
  ])
  const container = findBrokerContainer(pod) ?? pod.spec.containers[0]
  const values = new Map<string, string | undefined>()
  for (const {name, value, valueFrom} of container?.env ?? []) {
    const expanded = value?.replace(/\$\((\w+)\)/g, (reference, other) => values.get(other) ?? reference)
    values.set(name, expanded ?? fields.get(valueFrom?.fieldRef?.fieldPath ?? ''))
  }
  const node = values.get('RABBITMQ_NODENAME') ?? values.get('RABBITMQ_NODE_NAME') ?? ''
  // A name such as rabbit@localhost would not distinguish this pod from the others.
  const isOnPod = /^[\w-]+@[\w.-]+$/.test(node) && toPodName(node) === pod.metadata.name
  return isOnPod ? node : `rabbit@${pod.metadata.name}`
}
