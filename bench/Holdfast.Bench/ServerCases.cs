namespace Holdfast.Bench;

/// <summary>Backups of a whole server.</summary>
internal static class ServerCases
{
    /// <summary>A database whose dump has about <c>--megabytes</c>: its first backup, and one after a change.</summary>
    public static void Postgres(BenchFixture lab)
    {
        var server = lab.Fresh("postgres");
        var admin = "cd /; PATH=$PATH:$(echo /usr/lib/postgresql/*/bin | tr ' ' :); runuser -u postgres --";
        Shell.Run(
            $"chown postgres {server}; {admin} initdb -N -A trust -D {server}/data && "
                + $"{admin} pg_ctl -D {server}/data -w -l {server}/log -o '-k {server} -c listen_addresses= -c fsync=off' start"
        );
        try
        {
            var access = $"-h {server} -U postgres postgres";
            Shell.Run(
                $"psql {access} -c 'create unlogged table events as select n, now() at, n / 7.0 score, md5(n::text) id, "
                    + $"repeat(md5((-n)::text), 3) body from generate_series(1, {lab.Options.Megabytes * 5400L}) n' -c 'vacuum freeze'"
            );
            var (flags, theirs) = ("", lab.Fresh("theirs"));
            Compare("first dump", Configure, null);
            Compare("dump after a change", null, () => Shell.Run($"psql {access} -c 'insert into events values (0)'"));

            void Compare(string name, Action? before, Action? change) =>
                Pairs.Run(
                    name,
                    1.15,
                    "pg_dump; sync -f",
                    lab.Options.Pairs,
                    () =>
                    {
                        before?.Invoke();
                        return Shell.Measure($"{lab.Holdfast} run dump {flags}");
                    },
                    () => Shell.Measure($"pg_dump {access} -f {theirs}/dump.sql && sync -f {theirs}"),
                    change
                );

            void Configure() =>
                flags = lab.Config(
                    "dump",
                    $$"""
                    stores:
                      db: { kind: postgres, host: {{server}} }
                      disk: { kind: local, path: {{lab.Fresh("ours")}} }
                    jobs:
                      dump: { kind: backup, from: db, to: disk }
                    """
                );
        }
        finally
        {
            Shell.Run($"{admin} pg_ctl -D {server}/data -w -m immediate stop");
        }
    }

    /// <summary>The tree is the root directory of both programs. Its <c>usr</c> is that of this machine, and skipped.</summary>
    public static void RootUnchanged(BenchFixture lab)
    {
        var (root, disk) = (lab.Fresh("root"), lab.Fresh("ours"));
        Shell.Run(
            $"cd {root} && cp -a {lab.Source()} srv && mkdir usr proc dev etc mnt tmp {disk}/{{ours,theirs}} && "
                + $"cp /etc/passwd /etc/group etc && cp {lab.Holdfast} holdfast && ln -s usr/{{bin,sbin,lib,lib64}} ."
        );
        File.WriteAllText(
            $"{root}/etc/holdfast.yaml",
            """
            stores:
              system: { kind: local, path: / }
              disk: { kind: local, path: /mnt/ours }
            jobs:
              server: { kind: backup, from: system, to: disk }
            """
        );
        Pairs.Run(
            "/ without changes",
            1.0,
            "rsync -aHAX",
            lab.Options.Pairs,
            () => Inside("/holdfast run server --config /etc/holdfast.yaml --state /var/lib/holdfast"),
            () => Inside("rsync -aHAXx --exclude /var/lib/holdfast / /mnt/theirs/")
        );

        Cost Inside(string command) =>
            Shell.Measure(
                $"cd {root} && unshare -m sh -c 'mount -o bind,ro /usr usr && mount --bind /dev dev && "
                    + $"mount -t proc proc proc && mount --bind {disk} mnt && exec chroot . {command}'"
            );
    }
}
