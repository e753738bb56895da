namespace Gossip.NodeSimulation;

/// <summary>What happened in a run, in virtual time, and a digest that also covers each packet.
/// </summary>
internal sealed class Trace(EventLoop loop)
{
    public const string DetailsVariable = "GOSSIP_SIMULATION_DETAILS";

    // The offset and the prime of the 64-bit FNV-1a hash.
    private const ulong Prime = 0x100000001b3;
    private ulong _digest = 0xcbf29ce484222325;

    /// <summary>Whether runs also record each work item, and who starts each timer.</summary>
    public static bool HasDetails { get; } =
        Environment.GetEnvironmentVariable(DetailsVariable) == "1";

    public List<string> Lines { get; } = [];

    public string Digest => $"{_digest:x16}";

    /// <summary>
    /// Adds a line. The digest omits the detail, which can contain a stack trace or a process id.
    /// </summary>
    public void Add(string source, string text, string? detail = null)
    {
        var line = $"{loop.Now.TotalSeconds,8:F3} {source,-7} {text}";
        AddToDigest(line);
        Lines.Add(detail is null ? line : $"{line}: {detail}");
    }

    public void AddToDigest(string text)
    {
        _digest = (_digest ^ (ulong)loop.Now.Ticks) * Prime;
        foreach (var character in text)
        {
            _digest = (_digest ^ character) * Prime;
        }
    }
}
