import type { Estimate, StoreDetail } from "../api/model";
import { bytes, count, counted } from "./amounts";
import { duration } from "./times";

type Store = Estimate["stores"][number];

const cents = new Intl.NumberFormat("en-GB", { minimumFractionDigits: 2, maximumFractionDigits: 2 });

/** How long a plan would take: "2 min 5 s to 4 min, based on 7 earlier runs". */
export function timeOf(estimate: Estimate): string {
  const { seconds_least: least, seconds_most: most } = estimate;
  if (least === undefined || most === undefined) return "unknown: no comparable earlier run";
  const [from, to] = [duration(least * 1000), duration(most * 1000)];
  return `${from === to ? to : `${from} to ${to}`}, based on ${counted(estimate.earlier_runs, "earlier run")}`;
}

/** Data sent to a store and read from it: "1.2 GB upload, 5 kB download". */
export function trafficOf(store: Store): string {
  const parts = [store.bytes_up > 0 && `${bytes(store.bytes_up)} upload`, store.bytes_down > 0 && `${bytes(store.bytes_down)} download`].filter((part) => part !== false);
  return parts.length === 0 ? "none" : parts.join(", ");
}

/** Requests to a store by price class; undefined for stores whose requests are not counted. */
export function requestsOf(store: Store): string | undefined {
  return store.requests === undefined ? undefined : countsOf(store.requests);
}

function countsOf({ puts, gets, deletes, calls }: NonNullable<Store["requests"]>): string {
  const parts = [puts > 0 && `${count(puts)} write or list`, gets > 0 && `${count(gets)} read`, deletes > 0 && `${count(deletes)} delete`, calls > 0 && counted(calls, "API call")];
  return parts.filter((part) => part !== false).join(", ");
}

/** The daemon's recent requests to a store: "12 write or list, 30 read in the last 5 min". */
export function recentRequestsOf({ requests }: Pick<StoreDetail, "requests">): string | undefined {
  if (requests === undefined) return undefined;
  const counts = countsOf({ ...requests, calls: 0 });
  return `${counts === "" ? "none" : counts} in the last ${duration(requests.seconds * 1000)}`;
}

/** What a month of requests costs at their recent rate: "0.65 EUR per month". */
export function requestCostOf({ requests }: Pick<StoreDetail, "requests">): string | undefined {
  if (requests?.monthly_cost === undefined) return undefined;
  return `${money(requests.monthly_cost, requests.currency)} per month`;
}

/** The cost of a plan at a store with configured prices: "0.02 EUR once, 1.50 EUR per month for added data". */
export function costOf(store: Store): string | undefined {
  const { cost, monthly_cost: monthly } = store;
  if (cost !== undefined && monthly !== undefined) return `${money(cost, store.currency)} once, ${money(monthly, store.currency)} per month for added data`;
  if (monthly !== undefined) return `${money(monthly, store.currency)} per month for added data`;
  return cost === undefined ? undefined : money(cost, store.currency);
}

/** Whether a store has an estimate of its own: local disks have no traffic and no costs. */
export function isRemote(store: Store): boolean {
  return store.kind !== undefined && store.kind !== "local" && store.kind !== "memory";
}

function money(amount: number, currency: string | undefined): string {
  const number = amount > 0 && amount < 0.01 ? "less than 0.01" : cents.format(amount);
  return currency === undefined ? number : `${number} ${currency}`;
}
