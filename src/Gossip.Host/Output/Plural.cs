namespace Gossip.Host.Output;

/// <summary>Formats a number with a noun in the matching singular or plural form.</summary>
internal static class Plural
{
    public static string Of(long count, string one, string? many = null) =>
        $"{count} {(count == 1 ? one : many ?? $"{one}s")}";

    public static string Entries(long count) => Of(count, "entry", "entries");

    public static string Messages(long count) => Of(count, "message");
}
