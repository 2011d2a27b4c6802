namespace Holdfast.Adapters.Dumps;

/// <summary>How the dumps of known programs end. A shell around them, or sqlite3 itself, exits with 0 after errors.</summary>
internal static class SqlDumpEnds
{
    private static readonly (string Start, string End)[] Known =
    [
        ("\nPRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n", "\nCOMMIT;"),
        ("\n-- PostgreSQL database cluster dump\n", "\n-- PostgreSQL database cluster dump complete"),
        ("\n-- PostgreSQL database dump\n", "\n-- PostgreSQL database dump complete"),
        ("\n-- MySQL dump ", "\n-- Dump completed"),
        ("\n-- MariaDB dump ", "\n-- Dump completed"),
    ];

    /// <summary>The closing text of a dump with some beginning; null if it is unknown.</summary>
    public static string? Find(string head) =>
        Array.Find(Known, one => $"\n{head}".Contains(one.Start, StringComparison.Ordinal)).End;
}
