using System.Collections.Immutable;
using System.Security.Cryptography;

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
    private ImmutableArray<AccessToken> _tokens;

    /// <exception cref="Output.CommandException">tokens-unusable: with what to do.</exception>
    public TokenRegistry(TokenFile file, TimeProvider time, ILogger logger)
    {
        var text = file.ReadText();
        (_file, _logger, _tokens) = (file, logger, file.Parse(text));
        _poller = new([file.Path], text, file.ReadText, Replace, RefuseAll, time);
    }

    public bool IsEmpty => _tokens.IsEmpty;

    /// <summary>
    /// Finds a token; null when it is unknown. Every hash is compared in constant time.
    /// </summary>
    public AccessToken? Find(string token)
    {
        _poller.Poll();
        var hash = AccessToken.HashOf(token);
        AccessToken? found = null;
        foreach (var known in _tokens)
        {
            if (CryptographicOperations.FixedTimeEquals(known.Hash, hash))
            {
                found = known;
            }
        }

        return found;
    }

    private void Replace(string text)
    {
        _tokens = _file.Parse(text);
        Log.TokensRead(_logger, _file.Path, _tokens.Length);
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
