using Gossip.Actors.Packages;
using Gossip.Actors.Storage;
using Gossip.Host.Output;

namespace Gossip.Host.Server;

/// <summary>
/// Looks up tokens, and follows the changes of their file. If the file stays unusable, no token is
/// accepted, because it may have been revoked. Only one thread may reload it.
/// </summary>
internal sealed partial class TokenRegistry
{
    /// <summary>A script that keeps changing the file must not hold back a revocation.</summary>
    private const int LooksMax = 30;

    private readonly TokenFile _file;
    private readonly ILogger _logger;
    private readonly WatchedFiles<Dictionary<string, AccessToken>> _watched;
    private volatile Dictionary<string, AccessToken> _tokens;
    private string? _refusal;

    /// <exception cref="CommandException">tokens-unusable: with what to do.</exception>
    public TokenRegistry(TokenFile file, ILogger logger)
    {
        _file = file;
        _logger = logger;
        var source = new FileSet(file.Path, () => [file.Path])
        {
            BytesMax = TokenFile.BytesMax,
            PrivatePath = file.Path,
            LooksMax = LooksMax,
            DescribeUnreadable = reason => file.Unusable(reason).Message,
        };
        try
        {
            _watched = new(source, (files, _) => Parse(files[0]));
        }
        catch (AccessFileException e)
        {
            throw CommandException.Failed("tokens-unusable", e.Message);
        }

        _tokens = _watched.Current;
    }

    /// <summary>Occurs after the accepted tokens have changed.</summary>
    public event Action? Changed;

    public bool IsEmpty => _tokens.Count == 0;

    /// <summary>
    /// Returns the key of a token for <see cref="FindByKey"/>. The duration of a lookup can reveal
    /// only parts of stored hashes, from which nobody can compute a token.
    /// </summary>
    public static string KeyOf(string token) => Convert.ToHexString(AccessToken.HashOf(token));

    /// <summary>Finds a token; null when it is unknown.</summary>
    public AccessToken? Find(string token) => FindByKey(KeyOf(token));

    public AccessToken? FindByKey(string key) => _tokens.GetValueOrDefault(key);

    public void Reload()
    {
        _watched.Reload();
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

    private Dictionary<string, AccessToken> Parse(FileContent content)
    {
        try
        {
            var tokens = new Dictionary<string, AccessToken>(StringComparer.Ordinal);
            foreach (var token in _file.Parse(SavedText.Decode(content.Bytes, isStrict: false)))
            {
                tokens[Convert.ToHexString(token.Hash)] = token;
            }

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
        [LoggerMessage(LogLevel.Information,
            "The token file {Path} has changed. The number of tokens is now {Count}.")]
        public static partial void TokensRead(ILogger logger, string path, int count);

        [LoggerMessage(LogLevel.Error,
            "The API refuses all tokens until the token file is fixed: {Reason}")]
        public static partial void TokensUnusable(ILogger logger, string reason);
    }
}
