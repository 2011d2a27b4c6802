import { expect, it } from "vitest";
import { defaults, methodErrors, placeErrors, requestOf } from "./answers";
import { commonFolder } from "./chosenFolders";
import { placeOfKind, type Place } from "./places";

const folder = (path: string): Place => ({ kind: "local", fields: { path } });
const answers = { ...defaults, from: folder("/srv/data"), to: folder("/mnt/disk/copies") };
const bucket: Place = { kind: "s3", fields: { ...placeOfKind("s3").fields, region: "eu-central-1", bucket: "copies", "access-key": "AK", "secret-key": "SK" } };
const save = (name: string): Promise<string> => Promise.resolve(`file:/secrets/${name}`);

it("each wrong answer has its error", () => {
  expect(Object.keys(placeErrors(defaults))).toEqual(["from.path", "to.path"]);
  expect(placeErrors(answers)).toEqual({});
  expect(placeErrors({ ...answers, to: folder("copies") })).toEqual({ "to.path": "Enter an absolute path, such as /srv/data" });
  expect(placeErrors({ ...answers, to: folder("/srv/data/copies/") })).toHaveProperty(["to.path"]);
  expect(placeErrors({ ...answers, from: folder("/mnt/disk/copies/data") })).toHaveProperty(["from.path"]);
  expect(placeErrors({ ...answers, to: folder("/srv/data-copies") })).toEqual({});
  expect(placeErrors({ ...answers, to: bucket })).toEqual({});
  expect(placeErrors({ ...answers, to: placeOfKind("s3") })).toMatchObject({ "to.bucket": "Enter the bucket", "to.secret-key": "Enter the secret key" });
  expect(placeErrors({ ...answers, to: { ...bucket, fields: { ...bucket.fields, provider: "other", endpoint: "nas:9000" } } })).toHaveProperty(["to.endpoint"]);
  expect(methodErrors(answers)).toEqual({});
  expect(Object.keys(methodErrors({ ...answers, keep: "0", schedule: { type: "weekly", time: "02:00", days: [] }, hasMail: true, mailPort: "70000", mailPassword: "x" }))).toEqual(["schedule", "keep", "mailTo", "mailHost", "mailPort", "mailUser"]);
});

it("the answers become a request; mail is optional", async () => {
  expect(await requestOf(answers, save)).toEqual({ from: "/srv/data", to: "/mnt/disk/copies", create: false, kind: "backup", cron: "0 2 * * *", keep: "30d", drill: true });
  expect((await requestOf({ ...answers, hasMail: true, mailTo: "a@example.org", mailHost: "smtp.example.org" }, save)).mail).toEqual({ to: "a@example.org", host: "smtp.example.org", port: 587 });
});

it("typed keys are saved, and the request has references to them", async () => {
  const { to_store: store, to } = await requestOf({ ...answers, to: bucket }, save);
  expect([to, store]).toEqual([undefined, { kind: "s3", fields: { provider: "aws", region: "eu-central-1", bucket: "copies", "access-key": "file:/secrets/s3-access-key", "secret-key": "file:/secrets/s3-secret-key" } }]);
});

it("a remote of rclone is named as rclone does", async () => {
  const remote: Place = { kind: "rclone", fields: { remote: "onedrive:backups" } };
  expect(placeErrors({ ...answers, to: { kind: "rclone", fields: {} } })).toEqual({ "to.remote": "Enter the remote and folder" });
  expect((await requestOf({ ...answers, to: remote }, save)).to_store).toEqual(remote);
});

it("several folders have their common directory, and become rules", async () => {
  expect(commonFolder(["/home/ada"])).toEqual({ directory: "/home/ada", folders: [] });
  expect(commonFolder(["/home/ada/Photos", "/home/ada/Work/Plans"])).toEqual({ directory: "/home/ada", folders: ["Photos", "Work/Plans"] });
  expect(commonFolder(["/home/ada", "/srv/data"])).toEqual({ directory: "/", folders: ["home/ada", "srv/data"] });
  expect((await requestOf({ ...answers, folders: ["Photos", "Work/Plans"] }, save)).filters).toEqual(["+ /Work/Plans/***", "+ /Photos/***", "+ /Work/", "- *"]);
});
