import type {PodOptions} from './kubelet.ts'

/** The defaults are those of RabbitMQ's cluster operator. Override them for the layout of a Helm chart. */
export interface ClusterOptions {
  namespace: string
  name: string
  /** Each is named `NAME-server-N` by default. */
  pods: Array<PodOptions & {name?: string}>
  /** `rabbitmq` by default. */
  container?: string
  /** The name of the Service, `NAME` by default. */
  service?: string
  /** `NAME-nodes` by default. */
  headlessService?: string
  /** Overrides the names of container ports, such as `{15672: 'http-stats'}`. */
  portNames?: Record<number, string>
  /** Without it, there is no Secret. */
  secret?: {
    username: string
    password: string
    /** `NAME-default-user` by default. */
    name?: string
    /** `username` by default. With `null`, the Secret has only the password. */
    usernameKey?: string | null
    /** `password` by default. */
    passwordKey?: string
  }
}

const operatorPortNames = {5671: 'amqps', 5672: 'amqp', 15671: 'management-tls', 15672: 'management'}

export const getPodName = ({name, pods}: ClusterOptions, index: number) =>
  pods[index]?.name ?? `${name}-server-${index}`

/** Returns the Kubernetes objects of a RabbitMQ cluster, without its StatefulSet. */
export function createManifests(cluster: ClusterOptions, nodeName: string): object[] {
  const {namespace, name, pods, secret, container = 'rabbitmq', service = name} = cluster
  const {headlessService = `${name}-nodes`} = cluster
  const selector = {'app.kubernetes.io/name': name}
  const labels = {...selector, 'app.kubernetes.io/component': 'rabbitmq', 'app.kubernetes.io/part-of': 'rabbitmq'}
  const portNames: Record<number, string> = {...operatorPortNames, ...cluster.portNames}
  const portNumbers = new Set(pods.flatMap((pod) => Object.keys(pod.ports).map(Number)))
  const ports = [...portNumbers].map((port) => ({name: portNames[port] ?? `port-${port}`, port}))
  const containerPorts = ports.map(({name, port}) => ({name, containerPort: port}))
  const nodePorts = [
    {name: 'epmd', port: 4369},
    {name: 'cluster-rpc', port: 25672},
  ]

  function createObject(kind: string, objectName: string, fields: object) {
    return {apiVersion: 'v1', kind, metadata: {namespace, name: objectName, labels}, ...fields}
  }

  function createPod(hostname: string) {
    const env = [
      {name: 'POD', valueFrom: {fieldRef: {fieldPath: 'metadata.name'}}},
      {name: 'NAMESPACE', valueFrom: {fieldRef: {fieldPath: 'metadata.namespace'}}},
      {name: 'RABBITMQ_NODENAME', value: `rabbit@$(POD).${headlessService}.$(NAMESPACE)`},
    ]
    const containers = [{name: container, image: 'rabbitmq', env, ports: containerPorts}]
    return createObject('Pod', hostname, {spec: {nodeName, hostname, subdomain: headlessService, containers}})
  }

  const manifests = [
    {apiVersion: 'v1', kind: 'Namespace', metadata: {name: namespace}},
    createObject('Service', service, {spec: {selector, ports}}),
    createObject('Service', headlessService, {
      spec: {selector, ports: nodePorts, clusterIP: 'None', publishNotReadyAddresses: true},
    }),
    ...pods.map((_, index) => createPod(getPodName(cluster, index))),
  ]
  if (!secret) return manifests
  const {usernameKey = 'username', passwordKey = 'password'} = secret
  const stringData = {[passwordKey]: secret.password}
  if (usernameKey !== null) stringData[usernameKey] = secret.username
  return [...manifests, createObject('Secret', secret.name ?? `${name}-default-user`, {stringData})]
}
