using System.Text;
using Gossip.Host.Configuration;
using Gossip.Mqtt;

namespace Gossip.Host.Server;

/// <summary>
/// Admits MQTT clients whose password is a token with the scope mqtt, and closes their connections
/// when the token's line in the file is removed or changed. Thread-safe.
/// </summary>
internal sealed class MqttAuthentication : IDisposable
{
    /// <summary>The registry reads its file at most once a second, however often it is asked.
    /// </summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Grant> _grants = new(StringComparer.Ordinal);
    private readonly TokenRegistry? _registry;
    private readonly MqttSettings _settings;
    private readonly MqttAccess? _anonymous;
    private readonly ITimer? _timer;
    private IReadOnlyDictionary<string, AccessToken>? _checked;

    public MqttAuthentication(TokenRegistry? registry, MqttSettings settings, TimeProvider time)
    {
        _registry = registry;
        _settings = settings;
        if (settings.AllowAnonymous
            || settings.Listen.Any(at => settings.AdmitsAnonymousAt(at, registry is not null)))
        {
            _anonymous = settings.Anonymous.ToAccess("");
        }

        if (registry is not null)
        {
            _timer = time.CreateTimer(_ => Refresh(registry), null, CheckInterval, CheckInterval);
        }
    }

    /// <summary>A token that is limited to topics must include the listener's topic.</summary>
    public static bool Admits(AccessToken token, MqttSettings settings) =>
        token.Mqtt is not null && token.Topics?.Contains(settings.Topic) != false;

    public bool IsToken(ReadOnlyMemory<byte> password) =>
        Authenticate(password.Span) is { Name.Length: > 0 };

    /// <summary>
    /// Returns null to refuse the client. A wrong token never counts as none, but a password that
    /// does not look like a token does, because Mosquitto ignores it too. The listener refuses an
    /// anonymous client at the addresses that admit none.
    /// </summary>
    public MqttAccess? Authenticate(ReadOnlySpan<byte> password)
    {
        if (_registry is null || password.IsEmpty)
        {
            return _anonymous;
        }

        var text = Encoding.UTF8.GetString(password).Trim();
        var key = TokenRegistry.KeyOf(text);
        lock (_gate)
        {
            if (!Refresh(_registry).TryGetValue(key, out var token))
            {
                var isToken = text.StartsWith(AccessToken.Prefix, StringComparison.Ordinal);
                return isToken ? null : _anonymous;
            }

            if (!Admits(token, _settings))
            {
                return null;
            }

            if (!_grants.TryGetValue(key, out var grant))
            {
                grant = new($"{token}", new());
                _grants.Add(key, grant);
            }

            return token.Mqtt!.ToAccess(token.Name) with { Revoked = grant.Revocation.Token };
        }
    }

    public void Dispose() => _timer?.Dispose();

    /// <summary>Returns the current tokens, after revoking the grants that they outdate.</summary>
    private IReadOnlyDictionary<string, AccessToken> Refresh(TokenRegistry registry)
    {
        lock (_gate)
        {
            var tokens = registry.GetCurrent();
            if (ReferenceEquals(tokens, _checked))
            {
                return tokens;
            }

            foreach (var (key, grant) in _grants)
            {
                if (grant.Line != $"{tokens.GetValueOrDefault(key)}")
                {
                    _grants.Remove(key);

                    // The connections close on another thread, outside the lock.
                    _ = grant.Revocation.CancelAsync();
                }
            }

            _checked = tokens;
            return tokens;
        }
    }

    /// <summary>A token that has been used, with its line in the file at that time.</summary>
    private sealed record Grant(string Line, CancellationTokenSource Revocation);
}
