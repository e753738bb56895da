namespace Gossip.Mqtt.Topics;

/// <summary>Identifies a session: client ids are separate for each authenticated name.</summary>
internal sealed record ClientKey(string Name, string Id)
{
    /// <summary>Orders clients by their ids, and then by their names.</summary>
    public static readonly Comparer<ClientKey> Order = Comparer<ClientKey>.Create((a, b) =>
        string.CompareOrdinal(a.Id, b.Id) is not 0 and var order
            ? order
            : string.CompareOrdinal(a.Name, b.Name));

    /// <summary>Reverses <see cref="ToString"/>. Any text is accepted.</summary>
    public static ClientKey Parse(string text) => text.Split('/', 2) is [var name, var id]
        ? new(Uri.UnescapeDataString(name), Uri.UnescapeDataString(id))
        : new("", Uri.UnescapeDataString(text));

    /// <summary>Returns text that is unique and safe to log.</summary>
    public override string ToString() => Name.Length == 0
        ? Uri.EscapeDataString(Id)
        : $"{Uri.EscapeDataString(Name)}/{Uri.EscapeDataString(Id)}";
}
