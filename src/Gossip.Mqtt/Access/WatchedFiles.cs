using System.Buffers;
using System.Security.Cryptography;

namespace Gossip.Mqtt.Access;

/// <summary>Notices when a set of files has changed. Only one thread may reload it.</summary>
/// <param name="name">The path that the settings give.</param>
/// <param name="list">Returns the paths of the files, which can vary for a directory.</param>
internal abstract class WatchedFiles(string name, Func<IEnumerable<string>> list)
{
    /// <summary>It holds some 400,000 users, and keeps a wrong path from filling the memory.
    /// </summary>
    private const int BytesMax = 64 << 20;

    /// <summary>Programs rewrite files in place, so a version counts once it has stayed.</summary>
    private const int LooksMin = 2;

    /// <summary>A file is empty for longer while a slow program produces its content.</summary>
    private const int LooksMinIfEmpty = 6;

    private string? _parsed;
    private (string? Fingerprint, int Looks) _seen;
    private string? _mistake;
    private volatile string? _error;

    public string Name => name;

    /// <summary>Why the present files are not in use, or null if they are.</summary>
    public string? Error => _error;

    /// <summary>Returns whether a new version is in use. After an error, the last one stays.
    /// </summary>
    public bool Reload()
    {
        try
        {
            var (fingerprint, hasEmpty) = Look();
            _seen = (fingerprint, _seen.Fingerprint == fingerprint ? _seen.Looks + 1 : 1);
            var isDue = fingerprint != _parsed
                && _seen.Looks >= (hasEmpty ? LooksMinIfEmpty : LooksMin);
            var isReplaced = isDue && TryReplace(fingerprint);
            _error = _mistake;
            return isReplaced;
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            // An editor can remove a file for a moment while it saves it.
            _seen = (null, _seen.Fingerprint is null ? _seen.Looks + 1 : 1);
            _error = _seen.Looks >= LooksMin ? DescribeUnreadable(e) : _error;
            return false;
        }
    }

    /// <summary>Reads the first version.</summary>
    /// <exception cref="AccessFileException">A file is unreadable or invalid.</exception>
    protected void Load()
    {
        try
        {
            var files = ReadAll();
            Replace(files);
            _parsed = FingerprintOf(files);
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            throw new AccessFileException(DescribeUnreadable(e), e);
        }
    }

    /// <exception cref="AccessFileException">A file is invalid.</exception>
    protected abstract void Replace(IReadOnlyList<FileContent> files);

    private static bool IsUnreadable(Exception error) => error
        is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException;

    private static string FingerprintOf(IEnumerable<FileContent> files) =>
        string.Concat(files.Select(file => Convert.ToHexString(SHA512.HashData(file.Bytes))));

    private static FileStream Open(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    /// <summary>Passes on a file's bytes in pieces, and returns their number.</summary>
    private static long Scan(string path, Action<ReadOnlySpan<byte>> take)
    {
        using var file = Open(path);
        using var buffer = MemoryPool<byte>.Shared.Rent(64 * 1024);
        var total = 0L;
        for (int count; (count = file.Read(buffer.Memory.Span)) > 0;)
        {
            total += count;
            take(total <= BytesMax
                ? buffer.Memory.Span[..count]
                : throw new IOException($"The file is larger than {BytesMax >> 20} MiB."));
        }

        return total;
    }

    private string DescribeUnreadable(Exception error) => $"{name} cannot be read. {error.Message}";

    /// <summary>The content is compared, because copies and mounts can keep a file's time.
    /// </summary>
    private (string Fingerprint, bool HasEmpty) Look()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA512);
        List<string> hashes = [];
        var hasEmpty = false;
        foreach (var path in list())
        {
            hasEmpty |= Scan(path, hash.AppendData) == 0;
            hashes.Add(Convert.ToHexString(hash.GetHashAndReset()));
        }

        return (string.Concat(hashes), hasEmpty);
    }

    private List<FileContent> ReadAll() => [.. list().Select(path =>
    {
        using var bytes = new MemoryStream();
        Scan(path, bytes.Write);
        return new FileContent(path, bytes.ToArray());
    })];

    private bool TryReplace(string fingerprint)
    {
        var files = ReadAll();
        if (FingerprintOf(files) != fingerprint)
        {
            return false;
        }

        _parsed = fingerprint;
        try
        {
            Replace(files);
            _mistake = null;
        }
        catch (AccessFileException e)
        {
            _mistake = e.Message;
        }

        return _mistake is null;
    }
}

/// <summary>Holds the last good version of what a set of files says.</summary>
internal sealed class WatchedFiles<T> : WatchedFiles
    where T : class
{
    private readonly Func<IReadOnlyList<FileContent>, T?, T> _parse;
    private volatile T? _current;

    /// <param name="name">The path that the settings give.</param>
    /// <param name="list">Returns the paths of the files.</param>
    /// <param name="parse">It also gets the previous version, if there is one.</param>
    /// <exception cref="AccessFileException">A file is unreadable or invalid.</exception>
    public WatchedFiles(
        string name, Func<IEnumerable<string>> list, Func<IReadOnlyList<FileContent>, T?, T> parse)
        : base(name, list)
    {
        _parse = parse;
        Load();
    }

    public T Current => _current!;

    protected override void Replace(IReadOnlyList<FileContent> files)
    {
        try
        {
            _current = _parse(files, _current);
        }
        catch (Exception e) when (e is not AccessFileException)
        {
            // The parsers do not document their exceptions, whose messages can quote the content.
            throw new AccessFileException(
                $"{Name} has content that cannot be parsed ({e.GetType().Name}).", e);
        }
    }
}
