using System.Text;
using Gossip.Host.Configuration;
using Gossip.Mqtt;

namespace Gossip.Host.Server;

/// <summary>
/// Admits MQTT clients whose password is a token with the scope mqtt, and closes their connections
/// when the token is revoked, or its line in the file is removed or changed. Thread-safe.
/// </summary>
internal sealed class MqttAuthentication : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Grant> _grants = new(StringComparer.Ordinal);
    private readonly TokenRegistry? _registry;
    private readonly MqttSettings _settings;
    private readonly MqttAccess? _anonymous;

    public MqttAuthentication(TokenRegistry? registry, MqttSettings settings)
    {
        _registry = registry;
        _settings = settings;
        if (settings.AllowAnonymous
            || settings.Listen.Any(at => settings.AdmitsAnonymousAt(at, registry is not null)))
        {
            _anonymous = settings.Anonymous.ToAccess("");
        }

        registry?.Changed += RevokeOutdatedGrants;
    }

    /// <summary>A token that is limited to topics must include the listener's topic.</summary>
    public static bool Admits(AccessToken token, MqttSettings settings) =>
        token.Mqtt is not null && token.Topics?.Contains(settings.Topic) != false;

    public bool HasTokens() => _registry?.Has(token => Admits(token, _settings)) == true;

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

        // This is outside the lock, which a reload takes while it holds that of the registry.
        _registry.AddIfNew(key);
        lock (_gate)
        {
            if (_registry.FindByKey(key) is not { } token)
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

    public void Dispose() => _registry?.Changed -= RevokeOutdatedGrants;

    private void RevokeOutdatedGrants()
    {
        lock (_gate)
        {
            foreach (var (key, grant) in _grants)
            {
                if (grant.Line != $"{_registry!.FindByKey(key)}")
                {
                    _grants.Remove(key);

                    // The connections close on another thread, outside the lock.
                    _ = grant.Revocation.CancelAsync();
                }
            }
        }
    }

    /// <summary>A token that has been used, with its line in the file at that time.</summary>
    private sealed record Grant(string Line, CancellationTokenSource Revocation);
}
