namespace Gossip.NodeSimulation;

/// <summary>Identifies a node's store. A fault that replaces its content makes it another one.
/// </summary>
internal readonly record struct StoreId(Disk Disk, int Generation)
{
    public bool IsCurrent => Generation == Disk.Generation;

    public override string ToString() => $"{Path.GetFileName(Disk.Path)} {Generation}";
}
