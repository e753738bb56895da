namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Addresses of the cluster's other members, kept in the data directory. After a crash the node
/// dials them, in case its bootstrap addresses are dead.
/// </summary>
internal sealed class KnownMembers
{
    private const string FileName = "members";

    private readonly string? _path;
    private readonly SortedSet<string> _addresses = new(StringComparer.Ordinal);

    /// <param name="dataDirectory">Null: the addresses are lost when the node stops.</param>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public KnownMembers(string? dataDirectory)
    {
        _path = dataDirectory is null ? null : Path.Combine(dataDirectory, FileName);
        if (File.Exists(_path))
        {
            _addresses.UnionWith(File.ReadAllLines(_path));
        }
    }

    public IReadOnlyCollection<string> Addresses => _addresses;

    public void Add(string address)
    {
        if (_addresses.Add(address))
        {
            Save();
        }
    }

    public void Remove(string address)
    {
        if (_addresses.Remove(address))
        {
            Save();
        }
    }

    private void Save()
    {
        try
        {
            if (_path is not null)
            {
                PrivateFile.Write(_path, string.Join('\n', _addresses), replaces: true);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The store reports a full disk. Without this file a restart takes longer.
        }
    }
}
