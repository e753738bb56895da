using Gossip.Actors;
using Gossip.Actors.Diagnostics;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using Gossip.Host.Server;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Doctor;

/// <summary>Checks who can use the MQTT listener, and the files that it needs.</summary>
internal static class MqttCheck
{
    private const string Name = "mqtt";

    public static IEnumerable<Finding> Run(Settings settings, TimeProvider time)
    {
        var mqtt = settings.Mqtt;
        if (mqtt.Listen.Count == 0)
        {
            yield break;
        }

        yield return CheckFiles(settings, time);
        if (AccessSettings.Exposure(settings.Options) is not null)
        {
            yield return new(Name, FindingLevel.Warning,
                $"The listener does not start if unknown nodes can replicate '{mqtt.Topic}' or "
                + $"'{mqtt.ClientsTopic}'. Set member-secret-file and members-only on every node.");
        }

        foreach (var address in mqtt.Listen.Where(address => !address.IsLoopback))
        {
            if (mqtt.AllowAnonymous)
            {
                yield return new(Name, FindingLevel.Warning,
                    $"Anyone who can reach {address} can connect without a token, because "
                    + "mqtt.allow-anonymous is set. Limit their rights with mqtt.anonymous.");
            }

            if (!address.HasTls)
            {
                yield return new(Name, FindingLevel.Warning,
                    $"Tokens and messages travel unencrypted to {address}, because "
                    + "mqtt.allow-plaintext is set.");
            }
        }
    }

    private static Finding CheckFiles(Settings settings, TimeProvider time)
    {
        var mqtt = settings.Mqtt;
        try
        {
            _ = ApiCertificate.Load(
                mqtt.Certificate ?? settings.Http.Certificate,
                mqtt.CertificateKey ?? settings.Http.CertificateKey, time, NullLogger.Instance);
            if (settings.Http.Tokens is not { } path)
            {
                return new(Name, FindingLevel.Ok, "MQTT clients need no token.");
            }

            var count = new TokenFile(path).Read().Count(t => MqttAuthentication.Admits(t, mqtt));
            return count > 0 || mqtt.AllowAnonymous
                ? new(Name, FindingLevel.Ok, $"The number of MQTT tokens in {path} is {count}.")
                : new(Name, FindingLevel.Warning,
                    $"No MQTT client can connect, because {path} has no token for it. Create one "
                    + "with: gossip token create --scope mqtt"
                    + ShellCommand.Option("--tokens", path));
        }
        catch (CommandException e)
        {
            return new(Name, FindingLevel.Failure, e.Message);
        }
    }
}
