import {
  type Feature,
  type FeatureName,
  features,
  isTested,
  seriesOf,
  supports,
  testedVersions,
} from '../src/client/capabilities.js'
import {states} from '../test/compatibility/states.js'

const series = ['3.6', '3.7', '3.8', '3.9', '3.10', '3.11', '3.12', '3.13', '4.0', '4.1', '4.2', '4.3']

const toTable = (headings: string[], rows: string[][]) =>
  [headings, headings.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')

/** `yes`, `no`, or the first version if the feature came within the series. */
function formatSupport(name: FeatureName, oneSeries: string): string {
  if (supports(`${oneSeries}.0`, name)) return 'yes'
  const {since = []}: Feature = features[name]
  return [since].flat().find((version) => seriesOf(version) === oneSeries) ?? 'no'
}

const featureTable = () =>
  toTable(
    ['Feature', ...series.map((each) => (isTested(each) ? each : `${each} (untested)`))],
    (Object.keys(features) as FeatureName[]).map((name) => [
      features[name].description,
      ...series.map((each) => formatSupport(name, each)),
    ]),
  )

const externalUserRow = {
  works: 'Everything. `migrate start` needs `--create-user`.',
  refused: '`--disconnect` of a client that is not an internal user',
}

const statisticsRow = {
  works:
    'Definitions, users, policies, message counts, messages, moves, health checks, `status` and `cluster_status` in part',
  refused:
    'Lists of connections, channels, consumers, listeners and plugins; queue columns such as `consumers`; `apply --replace`, `convert_queues`, `migrate`, `rolling_restart`. `doctor` and `report` are incomplete, and fail.',
}

const downRow = {
  works:
    'Everything else. Its classic queues are listed as down. `doctor` and `check_upgrade` name the node, and fail.',
  refused:
    'Whatever needs one of its classic queues, or their counts; `rolling_restart`. Before 3.13 also exports and `migrate`.',
}

/** What each state of test/compatibility/ shows. */
const configurations: Record<string, {title: string; works: string; refused: string}> = {
  stopped: {title: 'One of three nodes is stopped', ...downRow},
  killed: {title: 'One of three nodes was killed', ...downRow},
  drained: {
    title: 'One of three nodes is drained',
    works: 'Everything else. `doctor` and `check_upgrade` name the node, and fail.',
    refused: '`rolling_restart`',
  },
  mixed: {
    title: 'Mixed versions',
    works: 'What all nodes have. `doctor` names the versions, and `check_upgrade` starts from the oldest.',
    refused: 'Replacing queues, `convert_queues`, `migrate start` and `switch`, `enable_feature_flag all`',
  },
  'no-collector': {title: '`management_agent.disable_metrics_collector = true`', ...statisticsRow},
  'no-statistics': {title: '`management.disable_stats = true`', ...statisticsRow},
  oauth: {title: 'The administrator logs in by OAuth 2', ...externalUserRow},
  'http-backend': {title: 'The administrator logs in by the HTTP backend', ...externalUserRow},
  monitoring: {
    title: 'The user has only the `monitoring` tag',
    works: 'Status, health checks, connections and channels',
    refused: 'Changes, and the contents of virtual hosts without permissions (77)',
  },
}

const configurationTable = () =>
  toTable(
    ['Configuration', 'Works', 'Refused, naming the cause', 'Tested on'],
    Object.entries(configurations).map(([name, {title, works, refused}]) => {
      const versions = states.filter((state) => state.name === name).map(({version}) => version)
      return [title, works, refused, versions.join(', ') || 'untested']
    }),
  )

/** Returns the text of docs/reference/compatibility.md. */
export const compatibilityPage = () => `# Compatibility

\`npm run docs\` writes this page from the capability table in \`src/client/capabilities.ts\`: do not edit it by hand.

## Versions

- **RabbitMQ 3.8 to 4.3** are supported. A command that needs a feature that the version lacks is refused before any change (69;
  in a plan, 2), and names the version that has it. In a cluster with mixed versions, every running node must have the feature.
- **RabbitMQ 3.6** is supported for users, virtual hosts, permissions, policies, lists, status, declaring, publishing, getting and
  purging, for \`dump\`, \`diff\`, \`apply\`, \`doctor\` and \`check_upgrade\`, and as the old cluster of \`migrate\`. Its message counts
  are seconds old, so messages cannot be moved and queues cannot be replaced, and a plan that deletes a queue needs
  \`--allow-data-loss\`.
- **A newer version** is treated like the newest one below. \`doctor\` says that it is untested.

Every command is tested on ${testedVersions.join(', ')}. No test runs on the series that are marked as untested, nor with LDAP,
whose users rmqctl treats like those of the HTTP backend.

## Features

A version in a cell is the first of its series that has the feature. A list of objects that a version cannot have, such as operator
policies on 3.6, is empty.

${featureTable()}

## Configurations

${configurationTable()}

Without statistics or the \`monitoring\` tag, rmqctl sees only the version of the node that serves its requests.

## Preflight checks

\`apply\`, \`convert_queues\`, \`move_messages\`, \`requeue_messages\` and \`migrate\` check what they need before their first change:
features, the user's tag and permissions, plugins, statistics, a majority of nodes of one version, no resource alarm, room below
\`max-queues\`, and that the users to disconnect are internal ones. \`--dry-run\` and \`migrate plan\` run the same checks, and fail in the
same way. A plan that only lacks a flag, such as \`--allow-data-loss\`, names it and passes the dry run.
`
