interface ListedObject {
  name?: string
  source?: string
  destination?: string
}

/** Omits the exchanges `QUEUE.rmqctl`, and their bindings to those queues, from a listing of the API. */
export const omitLasting = <T extends ListedObject>(objects: T[]): T[] =>
  objects.filter(({name, source, destination}) => !name?.endsWith('.rmqctl') && source !== `${destination}.rmqctl`)
