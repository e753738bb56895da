namespace Gossip.Host.Server;

/// <summary>
/// Looks up tokens. The file is read again when it has changed, so that a revocation takes effect
/// within a second; while it is unusable, no token is accepted.
/// </summary>
internal sealed partial class TokenRegistry
{
    private readonly TokenFile _file;
    private readonly ILogger _logger;
    private readonly FilePoller<string> _poller;
    private volatile Dictionary<string, AccessToken> _tokens;

    /// <exception cref="Output.CommandException">tokens-unusable: with what to do.</exception>
    public TokenRegistry(TokenFile file, TimeProvider time, ILogger logger)
    {
        var text = file.ReadText();
        _file = file;
        _logger = logger;
        _tokens = Parse(text);
        _poller = new([file.Path], text, file.ReadText, Replace, RefuseAll, time);
    }

    public bool IsEmpty => _tokens.Count == 0;

    /// <summary>
    /// Returns the key of a token in <see cref="GetCurrent"/>. The duration of a lookup can reveal
    /// only parts of stored hashes, from which nobody can compute a token.
    /// </summary>
    public static string KeyOf(string token) => Convert.ToHexString(AccessToken.HashOf(token));

    /// <summary>Returns all tokens, as the same object until the file changes.</summary>
    public IReadOnlyDictionary<string, AccessToken> GetCurrent()
    {
        _poller.Poll();
        return _tokens;
    }

    /// <summary>Finds a token; null when it is unknown.</summary>
    public AccessToken? Find(string token) => GetCurrent().GetValueOrDefault(KeyOf(token));

    private Dictionary<string, AccessToken> Parse(string text)
    {
        var tokens = new Dictionary<string, AccessToken>(StringComparer.Ordinal);
        foreach (var token in _file.Parse(text))
        {
            tokens[Convert.ToHexString(token.Hash)] = token;
        }

        return tokens;
    }

    private void Replace(string text)
    {
        _tokens = Parse(text);
        Log.TokensRead(_logger, _file.Path, _tokens.Count);
    }

    private void RefuseAll(string reason)
    {
        _tokens = [];
        Log.TokensUnusable(_logger, reason);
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
