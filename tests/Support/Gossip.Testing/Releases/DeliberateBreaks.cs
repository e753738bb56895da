namespace Gossip.Tests.Releases;

/// <summary>The entries of breaks.txt: a sentence each, and indented lines of what it excuses.
/// </summary>
internal sealed class DeliberateBreaks(string text)
{
    private readonly string[] _lines =
        [.. text.ReplaceLineEndings("\n").Split('\n').Where(line => line is [not '#', ..])];

    public static DeliberateBreaks OfRepository { get; } =
        new(SourceTree.Read($"{ShownNames.Folder}/breaks.txt"));

    public IEnumerable<string> Sentences => _lines.Where(line => line[0] != ' ');

    public IEnumerable<string> ItemsOf(string list) =>
        from line in _lines
        let parts = line.Trim().Split(": ", 2)
        where line[0] == ' ' && parts[0] == list
        select parts[1];
}
