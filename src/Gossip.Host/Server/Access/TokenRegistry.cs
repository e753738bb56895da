using System.Collections.Immutable;
using System.Security.Cryptography;
using Gossip.Host.Output;

namespace Gossip.Host.Server;

/// <summary>
/// Looks up tokens. The file is read again when it has changed, so that a revocation takes effect
/// within a second; while it is unusable, no token is accepted.
/// </summary>
internal sealed partial class TokenRegistry(TokenFile file, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    private readonly Lock _reading = new();
    private ImmutableArray<AccessToken> _tokens = file.Read();
    private FileStamp _stamp = FileStamp.Of(file.Path);
    private long _lookedAt = time.GetTimestamp();

    public bool IsEmpty => _tokens.IsEmpty;

    /// <summary>
    /// Finds a token; null when it is unknown. Every hash is compared in constant time.
    /// </summary>
    public AccessToken? Find(string token)
    {
        Look();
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

    private void Look()
    {
        lock (_reading)
        {
            if (time.GetElapsedTime(_lookedAt) < LookAgain)
            {
                return;
            }

            _lookedAt = time.GetTimestamp();
            var stamp = FileStamp.Of(file.Path);
            if (stamp == _stamp)
            {
                return;
            }

            _stamp = stamp;
            try
            {
                _tokens = file.Read();
                Log.TokensRead(logger, file.Path, _tokens.Length);
            }
            catch (CommandException e)
            {
                _tokens = [];
                Log.TokensUnusable(logger, e.Message);
            }
        }
    }

    /// <summary>Time, length and mode of the file, which show that it has changed.</summary>
    private readonly record struct FileStamp(DateTime Written, long Length, UnixFileMode Mode)
    {
        public static FileStamp Of(string path)
        {
            var info = new FileInfo(path);
            return info.Exists
                ? new(info.LastWriteTimeUtc, info.Length, info.UnixFileMode)
                : default;
        }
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
