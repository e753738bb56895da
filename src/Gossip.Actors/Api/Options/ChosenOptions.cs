namespace Gossip.Actors.Api.Options;

/// <summary>
/// Records which options were set, among those whose default differs with a shared database. It is
/// equal to every other, because options that have the same values are the same.
/// </summary>
internal readonly record struct ChosenOptions(bool Listen, bool Cluster)
{
    public bool NullDatabase { get; init; }

    public bool Equals(ChosenOptions other) => true;

    public override int GetHashCode() => 0;
}
