import { type Dispatcher, FormData } from "undici";

/** undici rejects the `FormData` of another copy of undici, such as the global one of Node.js. */
export function withOwnFormData(request: Dispatcher.DispatchOptions): Dispatcher.DispatchOptions {
  const body: unknown = request.body;
  if (Object(body)[Symbol.toStringTag] !== "FormData" || body instanceof FormData) return request;
  const own = new FormData();
  for (const [name, value] of body as FormData) own.append(name, value);
  return { ...request, body: own };
}
