import { expect, it } from "vitest";
import type { Estimate } from "../api/model";
import { costOf, isRemote, recentRequestsOf, requestCostOf, requestsOf, timeOf, trafficOf } from "./estimates";

const nothing: Estimate = { type: "estimate", run: "r", earlier_runs: 0, stores: [] };
const aws = { store: "aws", kind: "s3", bytes_up: 1_200_000_000, bytes_down: 0, requests: { puts: 1240, gets: 14, deletes: 0, calls: 0 } };

it("a time without earlier runs is unknown", () => expect(timeOf(nothing)).toBe("unknown: no comparable earlier run"));

it("a time is a range, with the number of runs it is based on", () => {
  expect(timeOf({ ...nothing, seconds_least: 125, seconds_most: 240, earlier_runs: 7 })).toBe("2 min 5 s to 4 min, based on 7 earlier runs");
  expect(timeOf({ ...nothing, seconds_least: 3.01, seconds_most: 2.99, earlier_runs: 1 })).toBe("3.0 s, based on 1 earlier run");
});

it("requests are listed by price class", () => {
  expect(requestsOf(aws)).toBe("1,240 write or list, 14 read");
  expect(requestsOf({ ...aws, requests: { puts: 0, gets: 0, deletes: 0, calls: 1 } })).toBe("1 API call");
  expect(requestsOf({ store: "nas", kind: "sftp", bytes_up: 0, bytes_down: 0 })).toBeUndefined();
});

it("uploads and downloads are listed", () => {
  expect(trafficOf({ ...aws, bytes_down: 5000 })).toBe("1.2 GB upload, 5.0 kB download");
  expect(trafficOf({ ...aws, bytes_up: 0 })).toBe("none");
});

it("costs are shown where prices are configured", () => {
  expect(costOf(aws)).toBeUndefined();
  expect(costOf({ ...aws, cost: 0.0062, monthly_cost: 1.5, currency: "EUR" })).toBe("less than 0.01 EUR once, 1.50 EUR per month for added data");
  expect(costOf({ ...aws, monthly_cost: 1234.5 })).toBe("1,234.50 per month for added data");
  expect(costOf({ ...aws, cost: 0, currency: "USD" })).toBe("0.00 USD");
});

it("a local disk has no estimate of its own", () => {
  expect(isRemote(aws)).toBe(true);
  expect(isRemote({ ...aws, kind: "local" })).toBe(false);
});

it("shows the recent requests of a store, and their cost once it is known", () => {
  const requests = { seconds: 30, puts: 12, gets: 3, deletes: 0, currency: "EUR" };
  expect(recentRequestsOf({ requests })).toBe("12 write or list, 3 read in the last 30 s");
  expect(requestCostOf({ requests })).toBeUndefined();
  expect(requestCostOf({ requests: { ...requests, monthly_cost: 0.648 } })).toBe("0.65 EUR per month");
});
