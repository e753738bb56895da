using System.Security.Cryptography;

namespace Gossip.Actors.Api.Packages.Files;

/// <summary>Notices when a set of files has changed. Only one thread may reload it.</summary>
internal abstract class WatchedFiles(FileSet source)
{
    /// <summary>The time between two calls of <see cref="Reload"/>.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Programs rewrite files in place, so a version counts once it has stayed.</summary>
    private const int LooksMin = 2;

    /// <summary>A file can be empty or cut off for longer while a slow copy runs.</summary>
    private const int LooksMinIfIncomplete = 6;

    /// <summary>A script that keeps changing a file must not hold back a revocation.</summary>
    private const int LooksMax = 30;

    private const int LooksPerRetry = 10;

    private string? _parsed;
    private (string? Fingerprint, int Looks) _seen;
    private int _unsettledLooks;
    private bool _isOverdue;
    private bool _hasPipe;
    private string? _mistake;
    private volatile string? _error;

    public string Name => source.Name;

    /// <summary>Why the present files are not in use, or null if they are.</summary>
    public string? Error => _error;

    /// <summary>Whether the version in use is the one that the last look found.</summary>
    public bool IsCurrent => _seen.Fingerprint == _parsed && _mistake is null;

    /// <summary>Whether the error has lasted for longer than a slow copy explains.</summary>
    public bool StaysUnusable =>
        _error is not null && (_seen.Looks >= LooksMinIfIncomplete || _isOverdue);

    /// <summary>Parsing can fail for a passing reason, such as a busy key store.</summary>
    private bool IsRetryDue => _mistake is not null && _seen.Looks % LooksPerRetry == 0;

    /// <summary>Returns whether a new version is in use. After an error, the last one stays.
    /// </summary>
    public bool Reload(bool skipsWait = false)
    {
        // A pipe can be read only once.
        if (_hasPipe)
        {
            return false;
        }

        var hasSettled = IsCurrent || _seen.Looks >= LooksMinIfIncomplete;
        _unsettledLooks = hasSettled ? 1 : _unsettledLooks + 1;
        _isOverdue = skipsWait || _unsettledLooks >= LooksMax;
        try
        {
            var (fingerprint, isIncomplete) = Look();
            _seen = (fingerprint, _seen.Fingerprint == fingerprint ? _seen.Looks + 1 : 1);
            var isStable = _seen.Looks >= (isIncomplete ? LooksMinIfIncomplete : LooksMin);
            var isDue = fingerprint == _parsed ? IsRetryDue : isStable || _isOverdue;
            var isReplaced = isDue && TryReplace(fingerprint);
            _error = _mistake;
            return isReplaced;
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            // An editor can remove a file for a moment while it saves it.
            _seen = (null, _seen.Fingerprint is null ? _seen.Looks + 1 : 1);
            var isLasting = _seen.Looks >= LooksMin || _isOverdue;
            _error = isLasting ? source.DescribeUnreadable(e.Message) : _error;
            return false;
        }
    }

    /// <summary>Returns a new and possibly incomplete version, if one is readable.</summary>
    public IReadOnlyList<FileContent>? PeekAtChange()
    {
        try
        {
            return _hasPipe || Look().Fingerprint == _parsed ? null : source.ReadAll();
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            return null;
        }
    }

    /// <summary>Reads the first version.</summary>
    /// <exception cref="AccessFileException">A file is unreadable or invalid.</exception>
    protected void Load()
    {
        try
        {
            var files = source.ReadAll();
            Replace(files);
            _parsed = FingerprintOf(files);
            _hasPipe = files.Exists(file => FileIdentity.IsPipe(file.Path));
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            throw new AccessFileException(source.DescribeUnreadable(e.Message), e);
        }
    }

    /// <exception cref="AccessFileException">A file is invalid.</exception>
    protected abstract void Replace(IReadOnlyList<FileContent> files);

    private static bool IsUnreadable(Exception error) => error
        is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException;

    private static string FingerprintOf(IEnumerable<FileContent> files) =>
        string.Concat(files.Select(file => Convert.ToHexString(SHA512.HashData(file.Bytes))));

    /// <summary>The content is compared, because copies and mounts can keep a file's time.
    /// </summary>
    private (string Fingerprint, bool IsIncomplete) Look()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA512);
        List<string> hashes = [];
        var isIncomplete = false;
        foreach (var path in source.List())
        {
            var last = source.Scan(path, hash.AppendData);
            isIncomplete |= last is null || (source.EndsWithLineFeed && last != '\n');
            hashes.Add(Convert.ToHexString(hash.GetHashAndReset()));
        }

        return (string.Concat(hashes), isIncomplete);
    }

    private bool TryReplace(string fingerprint)
    {
        var files = source.ReadAll();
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

    /// <param name="source">The files.</param>
    /// <param name="parse">It also gets the previous version, if there is one.</param>
    /// <exception cref="AccessFileException">A file is unreadable or invalid.</exception>
    public WatchedFiles(FileSet source, Func<IReadOnlyList<FileContent>, T?, T> parse)
        : base(source)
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
