// The stages of a streamed response. They are not generators, because a suspended generator keeps its last item alive. A stream's
// memory is no longer counted once it asks for more, so a thousand waiting streams would each hold a large value.

/** Iterates over the results of `next` until one is undefined. The request's signals stop the source. */
export function pulled<Item>(next: () => Promise<Item | undefined>): AsyncIterableIterator<Item> {
  return {
    async next() {
      const value = await next();
      return value === undefined ? { done: true, value } : { done: false, value };
    },
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}

export function mapped<From, To>(
  items: AsyncIterable<From>,
  convert: (item: From) => To,
): AsyncIterableIterator<To> {
  const source = items[Symbol.asyncIterator]();
  return pulled(async () => {
    const { done, value } = await source.next();
    return done ? undefined : convert(value);
  });
}

/** Puts back an item that was read ahead. */
export function startingWith<Item>(first: Item, rest: AsyncIterator<Item>): AsyncIterableIterator<Item> {
  const ahead = [first];
  return pulled(async () => ahead.pop() ?? (await rest.next()).value);
}
