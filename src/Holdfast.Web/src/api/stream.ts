import { connection } from "./connection";
import { EventStreamParser, type StreamMessage } from "./eventStreamParser";
import { holdfast } from "./holdfast";

/** Receives the messages of a stream. */
export interface StreamListener {
  message(message: StreamMessage): void;
  /** The stream is open, for the first time or again: messages from before may be missing. */
  opened(isFirst: boolean): void;
}

const shortestWait = 1000;
const longestWait = 15_000;

/** Listens to the daemon's events until aborted; an interrupted stream continues after its last message. */
export async function listen(listener: StreamListener, ended: AbortSignal): Promise<void> {
  let last: string | undefined;
  let wait = shortestWait;
  let isFirst = true;
  while (!ended.aborted) {
    try {
      for await (const item of messages(last, ended)) {
        if (item === "open") {
          wait = shortestWait;
          listener.opened(isFirst);
          isFirst = false;
          continue;
        }
        last = item.id ?? last;
        listener.message(item);
      }
    } catch {
      reportLoss(ended);
    }
    await pause(wait, ended);
    wait = Math.min(wait * 2, longestWait);
  }
}

// An aborted stream says nothing about the daemon.
function reportLoss(ended: AbortSignal): void {
  if (!ended.aborted) connection.lost();
}

async function* messages(last: string | undefined, ended: AbortSignal): AsyncGenerator<StreamMessage | "open"> {
  const headers: Record<string, string> = { Accept: "text/event-stream" };
  if (last !== undefined) headers["Last-Event-ID"] = last;
  const response = await fetch(holdfast.stream, { headers, credentials: "same-origin", signal: ended });
  connection.found();
  // An ended session shows in the next request; the stream does not report it.
  if (!response.ok || response.body === null) return;
  yield "open";
  const parser = new EventStreamParser();
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    for (const message of parser.parse(piece.value)) yield message;
  }
}

function pause(milliseconds: number, ended: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, milliseconds);
    ended.addEventListener("abort", () => {
      clearTimeout(timer);
      resolve();
    }, { once: true });
  });
}
