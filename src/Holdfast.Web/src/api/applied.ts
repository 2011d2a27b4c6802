import { connection } from "./connection";
import { fetchDocument } from "./document";
import type { Overview, SettingsText } from "./model";
import { Problem, Unreachable } from "./problem";

const patience = 15_000;
const pause = 150;

// It loads the program and can restart the service.
const systemPatience = 60_000;

/**
 * Waits until the daemon uses a configuration that was saved. Its API is away for a moment then, which is no lost connection.
 * Returns why the configuration could not be used, if so.
 */
export async function applied(): Promise<string | undefined> {
  for (const end = Date.now() + patience; Date.now() < end; ) {
    const status = await currentStatus();
    if (status !== undefined && status.state !== "after-runs") return status.state === "failed" ? (status.message ?? "The configuration could not be applied") : undefined;
    await new Promise((resolve) => setTimeout(resolve, pause));
  }
  return undefined;
}

/** Waits until the system has applied a proposal, which can restart the service. Returns whether it did. */
export async function proposalApplied(): Promise<boolean> {
  for (const end = Date.now() + systemPatience; Date.now() < end; ) {
    await new Promise((resolve) => setTimeout(resolve, pause));
    if (await isProposalGone()) return true;
  }
  return false;
}

/** Starts work of a job that was just saved. The service takes up its file a moment after it was written. */
export function whenJobIsThere<T>(job: string, start: () => Promise<T>): Promise<T> {
  return connection.throughRestart(async () => {
    for (const end = Date.now() + systemPatience; ; ) {
      let isSent = false;
      try {
        await fetchDocument(`/api/v1/jobs/${encodeURIComponent(job)}`, AbortSignal.timeout(systemPatience));
        isSent = true;
        return await start();
      } catch (error) {
        // A request without an answer may have arrived, and is not repeated.
        const isEarly = error instanceof Problem ? (isSent ? [409] : [404, 503]).includes(error.status) : error instanceof Unreachable && !isSent;
        if (!isEarly || Date.now() > end) throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, 4 * pause));
    }
  });
}

async function isProposalGone(): Promise<boolean> {
  try {
    return (await fetchDocument<SettingsText>("/api/v1/settings/text", AbortSignal.timeout(patience))).proposal === undefined;
  } catch (error) {
    if (error instanceof Unreachable) return false;
    throw error;
  }
}

async function currentStatus(): Promise<Overview["configuration"]> {
  try {
    return (await fetchDocument<Overview>("/api/v1/status", AbortSignal.timeout(patience))).configuration;
  } catch (error) {
    if (error instanceof Unreachable) return undefined;
    throw error;
  }
}
