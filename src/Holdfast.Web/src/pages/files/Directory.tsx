import { IconFolderOpen } from "@tabler/icons-react";
import type { ReactNode } from "react";
import { holdfast } from "../../api/holdfast";
import { Notice } from "../../components/Notice";
import { PagedList } from "../../components/PagedList";
import { placeQuery, type Place } from "../../formatting/places";
import { DirectoryTable } from "./DirectoryTable";

interface Props {
  readonly place: Place;
}

const pageSize = 200;

/** What a directory held at a time. */
export function Directory({ place }: Props): ReactNode {
  const { store, path, bytes, at, snapshot, deleted, sort } = place;
  return (
    <PagedList
      query={["files", "browse", store, bytes ?? path, at, snapshot, deleted, sort]}
      what="the files"
      ask={(after, signal) => holdfast.files.browse({ store, ...placeQuery(place), deleted: deleted === undefined, after, limit: pageSize, sort: sort ?? "kind" }, signal)}
      empty={
        <Notice icon={IconFolderOpen} title="No files recorded">
          {path === "" ? "Files are listed after the first run of a job that copies this store." : "This folder was empty, or did not exist."}
        </Notice>
      }
    >
      {(entries) => <DirectoryTable directory={place} entries={entries} />}
    </PagedList>
  );
}
