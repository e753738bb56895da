using System.Globalization;

namespace Gossip.Crash;

/// <summary>Asks the kernel how a container's process runs.</summary>
internal static class Confinement
{
    /// <summary>Throws unless the process is as restricted as the manifests promise.</summary>
    public static void Check(Pod pod)
    {
        var status = ReadStatus(pod);
        var root = File.ReadLines($"/proc/{pod.Process}/mounts")
            .Select(line => line.Split(' '))
            .Single(fields => fields[1] == "/");
        Require(!status["Uid"].StartsWith('0'), "runs as root");
        Require(status["CapBnd"].All(digit => digit == '0'), "has capabilities");
        Require(status["NoNewPrivs"] == "1", "can gain privileges");
        Require(status["Seccomp"] == "2", "has no seccomp filter");
        Require(root[3].Split(',').Contains("ro"), "can write to its root");

        void Require(bool isMet, string fault) =>
            ContainerTrialException.ThrowUnless(isMet, $"{pod.Name} {fault}.");
    }

    /// <summary>The most memory that has been resident, including shared files.</summary>
    public static int ReadPeakMebibytes(Pod pod)
    {
        var kibibytes = ReadStatus(pod)["VmHWM"].Split(' ')[0];
        return int.Parse(kibibytes, CultureInfo.InvariantCulture) / 1024;
    }

    private static Dictionary<string, string> ReadStatus(Pod pod) =>
        File.ReadLines($"/proc/{pod.Process}/status")
            .Select(line => line.Split(':', 2))
            .ToDictionary(fields => fields[0], fields => fields[1].Trim());
}
