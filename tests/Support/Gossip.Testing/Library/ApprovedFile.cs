namespace Gossip.Tests.Library;

/// <summary>A file with text that must change only on purpose, such as a public API.</summary>
internal static class ApprovedFile
{
    /// <summary>Returns the approved text. GOSSIP_APPROVE=1 replaces it first.</summary>
    /// <param name="path">The file, relative to the repository.</param>
    /// <param name="current">The text that the current build produces.</param>
    public static string ReadOrApprove(string path, string current)
    {
        var file = Path.Combine(SourceTree.Root, path);
        if (Environment.GetEnvironmentVariable("GOSSIP_APPROVE") == "1")
        {
            File.WriteAllText(file, current);
        }

        return File.ReadAllText(file).ReplaceLineEndings("\n");
    }
}
