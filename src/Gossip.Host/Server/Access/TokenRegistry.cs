using System.Collections.Immutable;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Host.Output;

namespace Gossip.Host.Server;

/// <summary>
/// Looks up tokens, and follows the changes of their file. If the file stays unusable, no token is
/// accepted, because it may have been revoked. Thread-safe.
/// </summary>
internal sealed partial class TokenRegistry
{
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly TokenFile _file;
    private readonly ILogger _logger;
    private readonly WatchedFiles<Dictionary<string, AccessToken>> _watched;
    private volatile Dictionary<string, AccessToken> _tokens;
    private volatile ImmutableHashSet<string> _revoked = [];
    private string? _refusal;
    private long _peekedAt;

    /// <exception cref="CommandException">tokens-unusable: with what to do.</exception>
    public TokenRegistry(TokenFile file, TimeProvider time, ILogger logger)
    {
        _file = file;
        _time = time;
        _peekedAt = time.GetTimestamp();
        _logger = logger;
        var source = new FileSet(file.Path, () => [file.Path])
        {
            BytesMax = TokenFile.BytesMax,
            PrivatePath = file.Path,
            EndsWithLineFeed = true,
            DescribeUnreadable = reason => file.Unusable(reason).Message,
        };
        try
        {
            _watched = new(source, (files, _) => Parse(files[0].ReadText()));
        }
        catch (AccessFileException e)
        {
            throw CommandException.Failed("tokens-unusable", e.Message);
        }

        _tokens = _watched.Current;
    }

    /// <summary>Occurs after a reload or a revocation has changed the accepted tokens.</summary>
    public event Action? Changed;

    public bool IsEmpty => _tokens.Count == 0;

    /// <summary>The keys that the file or a member has revoked. The set only grows.</summary>
    public ImmutableHashSet<string> Revoked => _revoked;

    /// <summary>
    /// Returns the key of a token for <see cref="FindByKey"/>. The duration of a lookup can reveal
    /// only parts of stored hashes, from which nobody can compute a token.
    /// </summary>
    public static string KeyOf(string token) => Convert.ToHexString(AccessToken.HashOf(token));

    /// <summary>Finds a token; null when it is unknown.</summary>
    public AccessToken? Find(string token)
    {
        var key = KeyOf(token);
        AddIfNew(key);
        return FindByKey(key);
    }

    public AccessToken? FindByKey(string key) =>
        _revoked.Contains(key) ? null : _tokens.GetValueOrDefault(key);

    /// <summary>Refuses the tokens with these keys from now on, whatever the file says.</summary>
    public void Revoke(IEnumerable<string> keys)
    {
        using var scope = _gate.EnterScope();
        var before = _revoked;
        _revoked = before.Union(keys);
        if (_revoked.Count > before.Count)
        {
            Changed?.Invoke();
        }
    }

    /// <summary>Also counts the tokens that are refused only while their file is unusable.
    /// </summary>
    public bool Has(Func<AccessToken, bool> condition) =>
        _tokens.Values.Concat(_watched.Current.Values).Any(condition);

    /// <summary>
    /// Lets a token work right after its creation. For unknown keys, it reads the file at most once
    /// a second. It only adds tokens, because a copy may be in progress.
    /// </summary>
    public void AddIfNew(string key)
    {
        if (_tokens.ContainsKey(key))
        {
            return;
        }

        using var scope = _gate.EnterScope();
        if (_refusal is null && _time.GetElapsedTime(_peekedAt) >= WatchedFiles.Interval)
        {
            _peekedAt = _time.GetTimestamp();
            if (_watched.PeekAtChange() is [var content])
            {
                AddCompleteLines(content.ReadText());
            }
        }
    }

    public void Reload() => Reload(skipsWait: false);

    public void Reload(bool skipsWait)
    {
        using var scope = _gate.EnterScope();
        _watched.Reload(skipsWait);
        if (_watched.IsCurrent && _tokens != _watched.Current)
        {
            Replace(_watched.Current, refusal: null);
            Log.TokensRead(_logger, _file.Path, _tokens.Count);
        }
        else if (_watched is { StaysUnusable: true, Error: { } error } && error != _refusal)
        {
            Replace([], error);
            Log.TokensUnusable(_logger, error);
        }
    }

    /// <summary>A line that is cut off could lack a restriction of its token.</summary>
    private void AddCompleteLines(string text)
    {
        try
        {
            var found = Parse(text[..(text.LastIndexOf('\n') + 1)]);
            _tokens = _tokens.UnionBy(found, token => token.Key).ToDictionary();
        }
        catch (AccessFileException)
        {
            // Reload reports the mistake if it stays.
        }
    }

    private Dictionary<string, AccessToken> Parse(string text)
    {
        try
        {
            var tokens = new Dictionary<string, AccessToken>(StringComparer.Ordinal);
            foreach (var token in _file.Parse(text))
            {
                tokens[Convert.ToHexString(token.Hash)] = token;
            }

            Revoke(TokenFile.FindRevoked(text).Select(Convert.ToHexString));
            return tokens;
        }
        catch (CommandException e)
        {
            throw new AccessFileException(e.Message, e);
        }
    }

    private void Replace(Dictionary<string, AccessToken> tokens, string? refusal)
    {
        _tokens = tokens;
        _refusal = refusal;
        Changed?.Invoke();
    }

    private static partial class Log
    {
        [LoggerMessage(610, LogLevel.Information,
            "The token file {Path} has changed. The number of tokens is now {Count}.")]
        public static partial void TokensRead(ILogger logger, string path, int count);

        [LoggerMessage(611, LogLevel.Error,
            "The API refuses all tokens until the token file is fixed: {Reason}")]
        public static partial void TokensUnusable(ILogger logger, string reason);
    }
}
