// The client for the server's JSON gateway. The user's token is kept only here, in memory.

let token = '';
let name = '';

/** An error with the code and message that the server returned. */
export class Failure extends Error {
  constructor(code, message) {
    super(message);
    this.code = code;
  }

  /** Returns whether logging in might resolve this error. */
  get needsLogin() {
    return this.code === 16 || /user name is empty|invalid auth token|revision of auth store is old/.test(this.message);
  }

  /** Returns whether the same request may succeed once the server is back. */
  get isAway() {
    return this.code === UNREACHABLE || this.code === UNAVAILABLE;
  }
}

/** The error code for a request that got no response. All other codes are gRPC status codes. */
const UNREACHABLE = -1;

const INVALID_ARGUMENT = 3;

/** The requested point in time is older than the retained history. */
export const OUT_OF_RANGE = 11;

/** The server is starting or is waiting for its database. */
const UNAVAILABLE = 14;

export function user() {
  return name;
}

export async function login(newName, password) {
  token = '';
  const answer = await call('auth/authenticate', {name: newName, password});
  token = answer.token;
  name = newName;
}

export function logout() {
  token = '';
  name = '';
}

async function send(path, request, signal) {
  const headers = {'Content-Type': 'application/json'};
  if (token) {
    headers.Authorization = token;
  }
  let response;
  try {
    // The URL is relative, because a proxy may serve Rowan under a path prefix.
    response = await fetch('../v3/' + path, {
      method: 'POST', headers, body: JSON.stringify(request), signal, cache: 'no-store',
    });
  } catch (error) {
    throw unreachable(error);
  }
  if (!response.ok) {
    throw failure(await response.text(), response);
  }
  return response;
}

function unreachable(error) {
  return error.name === 'AbortError' ? error : new Failure(UNREACHABLE, 'The server is not responding.');
}

function failure(text, response) {
  try {
    const answer = JSON.parse(text);
    const error = answer.error ?? answer;
    return new Failure(error.code, error.message || `status ${response.status}`);
  } catch {
    // These statuses come from a proxy in front of the server.
    return [502, 503, 504].includes(response.status)
      ? unreachable({}) : new Failure(response.status, text.trim() || `status ${response.status}`);
  }
}

/** Calls a method and returns its response, which omits fields that have their default value. */
export async function call(path, request, signal) {
  const response = await send(path, request, signal);
  try {
    return await response.json();
  } catch (error) {
    throw unreachable(error);
  }
}

/** Calls a streaming method and yields its messages. */
export async function* stream(path, request, signal) {
  const response = await send(path, request, signal);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  try {
    while (true) {
      const {done, value} = await reader.read();
      if (done) {
        return;
      }
      const lines = value.split('\n');
      lines[0] = rest + lines[0];
      rest = lines.pop();
      for (const line of lines) {
        const message = JSON.parse(line);
        if (message.error) {
          throw new Failure(message.error.code, message.error.message);
        }
        yield message.result;
      }
    }
  } catch (error) {
    throw error instanceof Failure ? error : unreachable(error);
  } finally {
    reader.cancel().catch(() => {});
  }
}

export function isRevision(text) {
  return /^\d+$/.test(text);
}

/**
 * Converts a point in time from URL format (a timestamp such as 2026-12-24T02:10:12Z, or a revision) to
 * request format.
 */
export function moment(text) {
  if (!text) {
    return undefined;
  }
  if (isRevision(text)) {
    return {revision: text};
  }
  const millis = Date.parse(text);
  if (Number.isNaN(millis)) {
    throw new Failure(INVALID_ARGUMENT, `"${text}" is neither a time nor a revision.`);
  }
  return {time_ms: String(millis)};
}
