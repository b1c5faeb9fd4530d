import {getItems} from '../../../client/api/definitions/items.ts'
import {groupValues} from '../../../lib/collections.ts'
import {isObject, isSameJson, type Json, type JsonObject} from '../../../lib/json.ts'
import {kindOf} from '../kinds/index.ts'
import {type Category, categories, itemKeyOf, type Kind, toDefinition} from '../kinds/kind.ts'
import {type DocumentPath, isEmptyValue, toMap} from '../kinds/values.ts'
import type {ResolvedDocument} from './resolver.ts'
import {provenanceFields} from './schema.ts'

/** Finds the fields of a valid document that `apply` ignores, each only for the first object of a list. */
export function findIgnoredFields({definitions: document, isExport, unknownFields}: ResolvedDocument): DocumentPath[] {
  const knownFields = ['rmqctl', ...categories, ...(isExport ? provenanceFields : [])]
  const paths: DocumentPath[] = Object.entries(document).flatMap(([name, value]) =>
    knownFields.includes(name) || isEmptyValue(value) ? [] : [[name]],
  )
  const {absent, covers_vhosts} = toMap(document.rmqctl)
  if (covers_vhosts && getItems(document, 'vhosts').length === 0) paths.push(['rmqctl', 'covers_vhosts'])
  const itemPaths = categories.flatMap((category) => [
    ...findIgnoredInList(document, category),
    ...findIgnoredInAbsentList(toMap(absent), category),
  ])
  const withoutIndexes = (path: DocumentPath) => path.filter((segment) => typeof segment === 'string').join()
  return groupValues([...unknownFields, ...paths, ...itemPaths], withoutIndexes).map(([first]) => first)
}

function findIgnoredInList(document: JsonObject, category: Category): DocumentPath[] {
  // An export has the limits of a virtual host twice.
  const isRepeated = ({name, limits}: JsonObject) =>
    getItems(document, 'parameters').some(({vhost, value}) => vhost === name && isSameJson(toMap(value), toMap(limits)))
  return getItems(document, category).flatMap((item, index) =>
    findIgnoredInItem(kindOf(category, item), item, false)
      .filter((path) => path[0] !== 'limits' || !isRepeated(item))
      .map((path) => [category, index, ...path]),
  )
}

const findIgnoredInAbsentList = (absent: JsonObject, category: Category): DocumentPath[] =>
  getItems(absent, category).flatMap((item, index) =>
    findIgnoredInItem(kindOf(category, item), item, true).map((path) => ['rmqctl', 'absent', category, index, ...path]),
  )

/** A field counts as ignored if changing its value does not change the result of `Kind.normalize`. */
function findIgnoredInItem(kind: Kind, item: JsonObject, isAbsent: boolean): DocumentPath[] {
  const otherValue = '\0'
  const evaluate = (fields: JsonObject) => (isAbsent ? itemKeyOf(kind, kind.normalize(fields)) : kind.normalize(fields))
  const hasNoEffect = (patch: JsonObject) => isSameJson(evaluate({...item, ...patch}), evaluate(item))
  const definition = toDefinition(kind, kind.normalize(item))
  return Object.entries(item).flatMap(([name, value]): DocumentPath[] => {
    const isKept = isSameJson(value, definition[name]) || isSameJson(value, toMap(item.metadata)[name])
    if (isEmptyValue(value) || (isKept && (!isAbsent || name === 'component' || name === 'name'))) return []
    if (!isObject(value)) return hasNoEffect({[name]: otherValue}) ? [[name]] : []
    const keys = Object.keys(value).filter(
      (key) => !isEmptyValue(value[key] as Json) && hasNoEffect({[name]: {...value, [key]: otherValue}}),
    )
    return keys.length === Object.keys(value).length ? [[name]] : keys.map((key) => [name, key])
  })
}
