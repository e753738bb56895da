namespace Gossip.Actors.Storage;

/// <summary>
/// Small file beside the store that holds the last epoch; it is replaced as a whole. A store that
/// was restored from an older copy has an older epoch.
/// </summary>
internal sealed class EpochFile(string dataDirectory, string name = "gossip.epoch")
{
    public string FilePath { get; } = Path.GetFullPath(Path.Combine(dataDirectory, name));

    /// <summary>
    /// Differs for a copy of the file, also for one put back in its place. It is null where the
    /// system does not report when a file changed.
    /// </summary>
    public string? Fingerprint =>
        SealOf(FilePath) is { Length: > 0 } change ? $"{Read()} {change}" : null;

    /// <summary>Returns what a restore of a closed file would change; empty if unknown.</summary>
    public static string SealOf(string file) => FileStamp.Of(file) ?? FileIdentity.ChangeOf(file);

    public static string Draw() => RandomSource.NextHex(32);

    public string? Read() => Lines().FirstOrDefault();

    /// <summary>
    /// Reads when the store's file changed last, as recorded at closing; null while the store is
    /// open, and after a crash.
    /// </summary>
    public string? ReadSeal() => Lines().ElementAtOrDefault(1);

    public void Write(string epoch, string seal = "") =>
        PrivateFile.Write(FilePath, $"{epoch}\n{seal}".Trim(), replaces: true);

    /// <summary>Deletes the file durably, if it exists.</summary>
    public void Delete()
    {
        if (File.Exists(FilePath))
        {
            File.Delete(FilePath);
            NativeFile.FlushFolder(Path.GetDirectoryName(FilePath)!);
        }
    }

    private string[] Lines() => File.Exists(FilePath) ? File.ReadAllLines(FilePath) : [];
}
