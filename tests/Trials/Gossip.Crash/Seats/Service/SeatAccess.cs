namespace Gossip.Crash;

/// <summary>How an instance reaches its database and the other services.</summary>
/// <param name="Database">The connection string of its node.</param>
/// <param name="Tables">The connection string of its own tables.</param>
internal sealed record SeatAccess(string Database, string Tables)
{
    /// <summary>The configured member secret; empty if there is none.</summary>
    public string Secret { get; init; } = "";

    public IReadOnlyList<string> Bootstrap { get; init; } = [];

    public static SeatAccess Parse(string[] arguments) =>
        new(arguments[0], arguments[1]) { Secret = arguments[2], Bootstrap = arguments[3..] };

    public string[] ToArguments() => [Database, Tables, Secret, .. Bootstrap];
}
