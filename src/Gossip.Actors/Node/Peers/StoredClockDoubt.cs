namespace Gossip.Actors.Node.Peers;

/// <summary>Keeps the text of a node's doubt in its clock for the next run.</summary>
/// <param name="database">The built-in store; null if it is in memory or is a custom one.</param>
/// <param name="dataDirectory">Where a node without that store keeps it; null for nowhere.</param>
internal sealed class StoredClockDoubt(SqlStore? database, string? dataDirectory)
{
    private const string FileName = "clock-doubt";

    private readonly string? _path =
        dataDirectory is null ? null : Path.Combine(dataDirectory, FileName);

    /// <summary>Returns null if the last run had no doubt.</summary>
    /// <exception cref="StoreException">The store or the file cannot be read.</exception>
    public Task<string?> ReadAsync(CancellationToken stop) =>
        database?.ReadClockDoubtAsync(stop) ?? Task.FromResult(ReadFile());

    /// <summary>Replaces the doubt, or deletes it if the text is null.</summary>
    public Task WriteAsync(string? text)
    {
        if (database is not null)
        {
            return database.WriteClockDoubtAsync(text, CancellationToken.None);
        }

        WriteFile(text);
        return Task.CompletedTask;
    }

    private string? ReadFile()
    {
        try
        {
            return File.Exists(_path) ? File.ReadAllText(_path) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StoreException(
                StoreFault.Io, $"The file {_path} cannot be read: {e.Message}", inner: e);
        }
    }

    private void WriteFile(string? text)
    {
        if (_path is null)
        {
            return;
        }

        if (text is null)
        {
            File.Delete(_path);
        }
        else
        {
            PrivateFile.Write(_path, text, replaces: true);
        }
    }
}
