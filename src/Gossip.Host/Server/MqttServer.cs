using Gossip.Actors;
using Gossip.Host.Configuration;
using Gossip.Host.Output;
using Gossip.Mqtt;
using Gossip.Mqtt.Transport;

namespace Gossip.Host.Server;

/// <summary>The node's MQTT listener, with the command's tokens and certificate.</summary>
internal sealed class MqttServer(MqttListener listener, MqttAuthentication authentication)
    : IAsyncDisposable
{
    private Task? _stopping;

    /// <summary>The addresses of the settings, with the ports that were bound.</summary>
    public string[] Addresses { get; } =
        [.. listener.Addresses.Select(at => $"{at.Scheme}://{at.Host}:{at.Port}")];

    /// <summary>Starts a job that reloads the listener's files and certificate at once.</summary>
    public required Action StartReload { get; init; }

    /// <summary>Returns null without an address for MQTT, or if stopped meanwhile.</summary>
    /// <exception cref="CommandException">The listener cannot start.</exception>
    public static async Task<MqttServer?> StartAsync(
        GossipNode node, Settings settings, ApiServer api, ILoggerFactory logs, TimeProvider time,
        CancellationToken stop)
    {
        var mqtt = settings.Mqtt;
        if (mqtt.Listen.Count == 0)
        {
            return null;
        }

        var certificate = ApiCertificate.Load(
            mqtt.Certificate, mqtt.CertificateKey, logs.CreateLogger("Gossip.Host.Mqtt"),
            mqtt.CertificateIssuers);
        if (certificate is not null)
        {
            ReloadJob.Start(node, "mqtt-certificate", certificate.Reload, time);
        }

        var tls = (certificate ?? api.Certificate)?.OptionsFor(
            new(mqtt.TlsVersion),
            mqtt.Listen.Where(address => address.HasTls).All(address => address.IsLoopback));
        var authentication = new MqttAuthentication(api.Tokens, mqtt);
        var options = mqtt.ToOptions() with
        {
            Tls = tls,
            Listen = [.. mqtt.Listen.Select(at => DecideAnonymous(at, mqtt, api.Tokens != null))],
            IgnoresCredentials = api.Tokens is null,
            IsToken = authentication.IsToken,
            HasTokens = authentication.HasTokens,
            Authenticate = async (client, abort) =>
            {
                if (!client.Password.IsEmpty)
                {
                    await api.WaitForRevocationsAsync(abort);
                }

                return authentication.Authenticate(client.Password.Span);
            },
        };
        try
        {
            var listener = await MqttListener.StartAsync(node, options, logs, time, stop);
            api.NoteMqttStarted();
            return new(listener, authentication)
            {
                StartReload = ReloadJob.Prepare(node, "mqtt-sighup", Reload, time),
            };

            void Reload()
            {
                (certificate ?? api.Certificate)?.Reload();
                listener.ReloadFiles();
            }
        }
        catch (Exception e)
        {
            authentication.Dispose();
            if (e is OperationCanceledException && stop.IsCancellationRequested)
            {
                return null;
            }

            if (e is GossipException refusal)
            {
                throw CommandException.AtStart(refusal);
            }

            throw;
        }
    }

    /// <summary>Closes all connections and saves their sessions. It can be called again.</summary>
    public Task StopAsync() => _stopping ??= listener.DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        authentication.Dispose();
        await StopAsync();
    }

    /// <summary>
    /// The callback does not know a client's address, so an address that admits no anonymous client
    /// says so itself.
    /// </summary>
    private static string DecideAnonymous(ListenAddress address, MqttSettings mqtt, bool hasTokens)
        => mqtt.AdmitsAnonymousAt(address, hasTokens)
            ? $"{address}"
            : $"{address with { Query = address.Query with { AllowAnonymous = false } }}";
}
