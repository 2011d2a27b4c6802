import { isMap, isScalar, isSeq, type Pair, type YAMLMap } from "yaml";
import { freeName } from "./names";
import { referenceOf, sections, type SectionName } from "./sections";
import { isRecord, valueAt, type Path, type Value } from "./values";
import { insertEntry, parse, readValues } from "./yamlText";

const named: readonly SectionName[] = ["stores", "jobs", "channels", "rules"];

/** Adds the stores, jobs and notifications of one configuration to another. Names that are taken get a number. */
export function mergeConfigurations(text: string, addition: string): string {
  if (Object.keys(readValues(text)).length === 0) return addition;
  const added = parse(addition);
  const names = new Map<string, string>();
  let merged = text;
  for (const section of named) {
    const { path } = sections[section];
    const entries = added.getIn(path, true);
    if (!isMap(entries)) continue;
    const [first] = entries.items;
    // The comment above the first entry is that of the section.
    if (isScalar(first?.key)) first.key.commentBefore ??= entries.commentBefore;
    for (const pair of entries.items) {
      const taken = valueAt(readValues(merged), path);
      const name = nameOf(pair);
      // A folder that is a source already stays one store, so that each of its backups can stand in for the others.
      const same = section === "stores" ? findSame(taken, valueAt(readValues(addition), [...path, name])) : undefined;
      if (same !== undefined && isSource(readValues(addition), name) && isSource(readValues(text), same)) {
        names.set(`${section} ${name}`, same);
        continue;
      }
      const free = freeName(name, isRecord(taken) ? Object.keys(taken) : []);
      names.set(`${section} ${name}`, free);
      if (isScalar(pair.key)) pair.key.value = free;
      if (isMap(pair.value)) rename(path, pair.value, names);
      merged = insertEntry(merged, [...path, free], pair);
    }
  }
  return merged;
}

function findSame(stores: Value | undefined, store: Value | undefined): string | undefined {
  const fieldsOf = (one: Value | undefined): string => JSON.stringify(Object.entries(isRecord(one) ? one : {}).toSorted(([left], [right]) => left.localeCompare(right)));
  return Object.entries(isRecord(stores) ? stores : {}).find(([, other]) => fieldsOf(other) === fieldsOf(store))?.[0];
}

function isSource(values: Value, store: string): boolean {
  const jobs = valueAt(values, sections.jobs.path);
  return Object.values(isRecord(jobs) ? jobs : {}).some((job) => [valueAt(job, ["from"])].flat().includes(store));
}

function nameOf(pair: Pair): string {
  return isScalar(pair.key) ? String(pair.key.value) : "";
}

// Fields that name an entry follow its new name.
function rename(section: Path, entry: YAMLMap, names: ReadonlyMap<string, string>): void {
  for (const field of entry.items) {
    const target = referenceOf(section, nameOf(field));
    const values = isSeq(field.value) ? field.value.items : [field.value];
    for (const value of values) if (target !== undefined && isScalar(value)) value.value = names.get(`${target} ${String(value.value)}`) ?? value.value;
  }
}
