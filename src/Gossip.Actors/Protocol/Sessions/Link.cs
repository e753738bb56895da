namespace Gossip.Actors.Protocol.Sessions;

/// <summary>Identifies a connection. Numbered by the node, never re-used.</summary>
internal readonly record struct Link(long Number) : IComparable<Link>
{
    public int CompareTo(Link other) => Number.CompareTo(other.Number);

    public override string ToString() => $"link {Number}";
}
