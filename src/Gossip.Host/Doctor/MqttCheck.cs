using Gossip.Actors;
using Gossip.Actors.Api.Options;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Actors.Platform.Telemetry;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration;
using Gossip.Host.Output;
using Gossip.Host.Server;
using Gossip.Mqtt.Access;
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

        yield return CheckFiles(settings);
        foreach (var finding in CheckAccessFiles(mqtt, time))
        {
            yield return finding;
        }

        if (AccessSettings.IsOpen(settings.Options))
        {
            yield return new(Name, FindingLevel.Warning,
                $"The listener does not start if unknown nodes can replicate '{mqtt.Topic}' or "
                + $"'{mqtt.ClientsTopic}'. Remove members-only = off on every node.");
        }

        foreach (var address in mqtt.Listen.Where(address => !address.IsLoopback))
        {
            var access = mqtt.AccessAt(address);
            if (access is { AllowsAnonymous: true, NeedsCertificate: false })
            {
                yield return new(Name, FindingLevel.Warning,
                    $"Anyone who can reach {address.Location} can connect without credentials, "
                    + "because mqtt.allow-anonymous is set. Limit their rights with "
                    + "mqtt.anonymous or mqtt.acl-file.");
            }

            if (!address.HasTls)
            {
                var secrets = access.PasswordFile is null ? "Tokens" : "Passwords, tokens";
                yield return new(Name, FindingLevel.Warning,
                    $"{secrets} and messages travel unencrypted to {address.Location}, because "
                    + "mqtt.allow-plaintext is set.");
            }
        }
    }

    /// <summary>Checks the files of passwords, rights, authorities and revocations.</summary>
    private static List<Finding> CheckAccessFiles(MqttSettings mqtt, TimeProvider time)
    {
        try
        {
            var files = new AccessFiles(mqtt.ToOptions());
            return
            [
                .. files.All.SelectMany(AccessFiles.WarningsOf)
                    .Concat(mqtt.Listen.SelectMany(address => address.DescribeRisks()))
                    .Select(warning => new Finding(Name, FindingLevel.Warning, warning)),
                .. from file in files.All.OfType<WatchedFiles<PasswordFile>>()
                   let count = file.Current.CountUsers()
                   select new Finding(Name, count > 0 ? FindingLevel.Ok : FindingLevel.Warning,
                       $"The number of MQTT users in {file.Name} is {count}."),
                .. files.FindProblems(time.GetUtcNow())
                    .Select(problem => new Finding(Name, FindingLevel.Failure, $"{problem}")),
            ];
        }
        catch (GossipException e)
        {
            return [new(Name, FindingLevel.Failure, e.Message)];
        }
    }

    private static Finding CheckFiles(Settings settings)
    {
        var mqtt = settings.Mqtt;
        try
        {
            _ = ApiCertificate.Load(
                mqtt.Certificate ?? settings.Http.Certificate,
                mqtt.CertificateKey ?? settings.Http.CertificateKey, NullLogger.Instance,
                mqtt.CertificateIssuers);
            var hasOtherWay = mqtt.Listen.Select(mqtt.AccessAt).Any(access =>
                access.PasswordFile is not null || access.CertificateNamesUser)
                || mqtt.Listen.Any(at => mqtt.AdmitsAnonymousAt(at, settings.Http.Tokens != null));
            if (settings.Http.Tokens is not { } path)
            {
                return hasOtherWay
                    ? new(Name, FindingLevel.Ok, "MQTT clients need no token.")
                    : new(Name, FindingLevel.Warning,
                        "No MQTT client can connect. Set mqtt.password-file or "
                        + "mqtt.allow-anonymous.");
            }

            var count = new TokenFile(path).Read().Count(t => MqttAuthentication.Admits(t, mqtt));
            return count > 0 || hasOtherWay
                ? new(Name, FindingLevel.Ok, $"The number of MQTT tokens in {path} is {count}.")
                : new(Name, FindingLevel.Warning,
                    $"No MQTT client can connect, because {path} has no token for it. Create one "
                    + $"with: gossip token create --scope mqtt {MqttFilters.OptionsForEverything}"
                    + ShellCommand.Option("--tokens", path));
        }
        catch (CommandException e)
        {
            return new(Name, FindingLevel.Failure, e.Message);
        }
    }
}
