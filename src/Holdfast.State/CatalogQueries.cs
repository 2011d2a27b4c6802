namespace Holdfast.State;

/// <summary>What of the state belongs into the catalog of a leg's store.</summary>
internal static class CatalogQueries
{
    // Restores and retention change what any job placed; they are told in each catalog. ?1: a run's number, ?2: the store's marker, ?3: the job.
    private const string Runs = "r.number > ?1 AND r.destination_uuid = ?2 AND (r.job = ?3 OR r.kind IN ('restore', 'retention'))";

    // What was done, and names the source was found not to have any more (kind 13), when that was news.
    private const string Changing = "(o.outcome = 1 AND o.kind <> 12 AND (o.kind <> 11 OR r.kind <> 'retention') OR o.kind = 13 AND o.outcome = 4 AND json_extract(o.baseline, '$.gone_unix') IS NULL)";

    // What can be undone or is needed to find a version; a new file or directory needs no more than its entry.
    private const string IsNeeded = "o.outcome = 1 AND (o.trash IS NOT NULL OR o.kind IN (1, 3, 4, 6, 7) OR o.kind IN (8, 9) AND o.written IS NOT NULL OR o.kind = 5 AND o.from_path IS NOT NULL)";

    /// <summary>Counts operations that changed what is agreed on.</summary>
    public const string Count = $"SELECT count(*) FROM runs r CROSS JOIN operations o ON o.run = r.number WHERE {Runs} AND {Changing}";

    /// <summary>Counts dropped versions that earlier segments still tell of; ?4: the last drop that is told.</summary>
    public const string CountDrops = $"SELECT count(*) FROM catalog_drops d CROSS JOIN runs r ON r.number = d.run WHERE d.number > ?4 AND {Runs}";

    /// <summary>Runs that did something, and the first of all; ?4: the last one read.</summary>
    public const string SelectRuns = RunRows.SelectNumbered + "WHERE r.number > ?4 AND " + Runs
        + " AND (EXISTS (SELECT 1 FROM operations o WHERE o.run = r.number AND o.outcome = 1) OR r.number = (SELECT min(number) FROM runs WHERE job = ?3 AND destination_uuid = ?2 AND trigger <> 'plan')) ORDER BY r.number LIMIT ?5";

    /// <summary>Outcomes that are told; (?4, ?5): the last one read.</summary>
    public const string SelectOutcomes = OperationRows.SelectDone + $", r.id, r.number FROM runs r CROSS JOIN operations o ON o.run = r.number WHERE {Runs} AND r.number >= ?4 AND (r.number, o.seq) > (?4, ?5) AND {IsNeeded} ORDER BY r.number, o.seq LIMIT ?6";

    /// <summary>Dropped versions of runs up to ?1; ?4: the last drop that is told.</summary>
    public const string SelectDrops = "SELECT d.number, r.id, d.seq FROM catalog_drops d CROSS JOIN runs r ON r.number = d.run WHERE d.number > ?4 AND r.number <= ?1 AND r.destination_uuid = ?2 AND (r.job = ?3 OR r.kind IN ('restore', 'retention')) ORDER BY d.number LIMIT ?5";

    /// <summary>Gathers the names that changed; ?4: the leg. They are kept on disk, in order, until they are read.</summary>
    public const string GatherNames = $"INSERT OR IGNORE INTO temp.catalog_names (leg, key) SELECT ?4, o.key FROM runs r CROSS JOIN operations o ON o.run = r.number WHERE {Runs} AND {Changing}";

    /// <summary>The same of the old names of what was renamed.</summary>
    public const string GatherOldNames = $"INSERT OR IGNORE INTO temp.catalog_names (leg, key) SELECT ?4, o.from_path FROM runs r CROSS JOIN operations o ON o.run = r.number WHERE {Runs} AND o.outcome = 1 AND o.kind = 3";

    /// <summary>The same of states that began or ended in the leg ?1 after the snapshot ?2. Not all have an operation.</summary>
    public const string GatherStates =
        "INSERT OR IGNORE INTO temp.catalog_names (leg, key) SELECT ?1, key FROM states WHERE leg = ?1 AND until > ?2 "
        + "UNION ALL SELECT ?1, key FROM baseline INDEXED BY baseline_since WHERE leg = ?1 AND since > ?2 AND since > 1";
}
