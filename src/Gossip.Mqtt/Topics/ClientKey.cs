namespace Gossip.Mqtt.Topics;

/// <summary>Identifies a session: client ids are separate for each authenticated name.</summary>
internal sealed record ClientKey(string Name, string Id)
{
    /// <summary>Returns text that is unique and safe to log.</summary>
    public override string ToString() => Name.Length == 0
        ? Uri.EscapeDataString(Id)
        : $"{Uri.EscapeDataString(Name)}/{Uri.EscapeDataString(Id)}";
}
