namespace Gossip.Actors;

/// <summary>What the messages of one entry share, so that each of them stays small.</summary>
internal sealed record MessageOrigin
{
    public static MessageOrigin None { get; } = new();

    public string Topic { get; init; } = "";

    public EntryId? Entry { get; init; }

    public Dot? Dot { get; init; }

    /// <summary>A <see cref="Did"/>, which is formatted only on demand, or its text.</summary>
    public object Author { get; init; } = "";

    public DateTimeOffset Time { get; init; }

    public long Position { get; init; }

    public ReadMark Mark { get; init; }

    public bool IsLate { get; init; }

    public long MissedEntries { get; init; }

    public Func<MessagePosition, CancellationToken, Task>? Acknowledge { get; init; }

    /// <summary>The id of a message, which is the same as in the HTTP API.</summary>
    public static string IdOf(EntryId entry, int index) => $"{entry}:{index}";

    public static string IdOf(Receipt receipt) => IdOf(receipt.Entry, receipt.Index);

    /// <summary>An author can sign any time, also one that .NET cannot represent.</summary>
    public static DateTimeOffset TimeOf(long milliseconds) =>
        DateTimeOffset.FromUnixTimeMilliseconds(
            Math.Clamp(milliseconds, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));

    /// <summary>The entry in the id of a message; null if the text is no such id.</summary>
    public static EntryId? EntryOf(string id) =>
        EntryId.TryParse(id.Split(':')[0], out var entry) ? entry : null;
}
