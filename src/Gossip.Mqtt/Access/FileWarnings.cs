namespace Gossip.Mqtt.Access;

/// <summary>
/// Collects the lines of a file that are valid, but probably do not mean what their author wanted.
/// A warning never quotes the file.
/// </summary>
internal sealed class FileWarnings(string path)
{
    /// <summary>One mistake in a generated file must not fill the log.</summary>
    private const int LinesListed = 20;

    private readonly List<string> _listed = [];
    private int _count;

    public void AddIfAny(int line, string? warning)
    {
        if (warning is not null && ++_count <= LinesListed)
        {
            _listed.Add($"{path}, line {line}: {warning}");
        }
    }

    public string[] ToArray() => _count <= LinesListed
        ? [.. _listed]
        : [.. _listed, $"{path} has {_count - LinesListed} more lines with warnings."];
}
