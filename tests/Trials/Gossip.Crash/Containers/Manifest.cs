using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>
/// The Deployment or StatefulSet in a file for Kubernetes. A field that is not listed here is
/// refused, so that the trial cannot silently ignore a new setting.
/// </summary>
internal sealed record Manifest(
    string ApiVersion, string Kind, Manifest.Naming Metadata, Manifest.WorkloadSpec Spec)
{
    private const string Filter = """select(.kind == "Deployment" or .kind == "StatefulSet")""";

    private static readonly JsonSerializerOptions Strict = new(JsonSerializerDefaults.Web)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    [JsonIgnore]
    public bool IsStateful => Kind == "StatefulSet";

    [JsonIgnore]
    public PodSpec Pod => Spec.Template.Spec;

    [JsonIgnore]
    public ContainerSpec Container => Pod.Containers.Single();

    public static async Task<Manifest> ReadAsync(string file)
    {
        var json = await Tool.RunAsync("yq", Filter, Path.Combine(SourceTree.Root, file));
        return JsonSerializer.Deserialize<Manifest>(json, Strict)!;
    }

    public sealed record Naming(string? Name, JsonElement Labels);

    public sealed record WorkloadSpec(
        int Replicas, string? ServiceName, string? PodManagementPolicy, Strategy? Strategy,
        JsonElement Selector, Template Template, Claim[]? VolumeClaimTemplates);

    public sealed record Strategy(RollingUpdate RollingUpdate);

    public sealed record RollingUpdate(int MaxSurge, int MaxUnavailable);

    public sealed record Claim(Naming Metadata, JsonElement Spec);

    public sealed record Template(Naming Metadata, PodSpec Spec);

    public sealed record PodSpec(
        bool AutomountServiceAccountToken, int TerminationGracePeriodSeconds,
        PodSecurity SecurityContext, ContainerSpec[] Containers, Volume[]? Volumes);

    public sealed record PodSecurity(
        bool RunAsNonRoot, int RunAsUser, int RunAsGroup, int? FsGroup,
        string? FsGroupChangePolicy, SeccompProfile SeccompProfile);

    public sealed record SeccompProfile(string Type);

    public sealed record ContainerSpec(
        string Name, string Image, Variable[] Env, Port[] Ports, Probe ReadinessProbe,
        Probe LivenessProbe, Resources Resources, ContainerSecurity SecurityContext,
        Mount[]? VolumeMounts);

    public sealed record Variable(string Name, string? Value, VariableSource? ValueFrom);

    public sealed record VariableSource(FieldReference? FieldRef, SecretReference? SecretKeyRef);

    public sealed record FieldReference(string FieldPath);

    public sealed record SecretReference(string Name, string Key);

    public sealed record Port(string Name, int ContainerPort);

    /// <summary>The defaults are those of Kubernetes.</summary>
    public sealed record Probe(
        ExecAction? Exec, HttpAction? HttpGet, int PeriodSeconds = 10, int TimeoutSeconds = 1)
    {
        [JsonIgnore]
        public TimeSpan Timeout => TimeSpan.FromSeconds(TimeoutSeconds);
    }

    public sealed record ExecAction(string[] Command);

    public sealed record HttpAction(string Path, int Port);

    public sealed record Resources(Amounts? Requests, Amounts Limits);

    public sealed record Amounts(string? Cpu, string Memory);

    public sealed record ContainerSecurity(
        bool ReadOnlyRootFilesystem, Capabilities Capabilities,
        bool AllowPrivilegeEscalation = true);

    public sealed record Capabilities(string[] Drop);

    public sealed record Mount(string Name, string MountPath, string? SubPath, bool ReadOnly);

    public sealed record Volume(string Name, JsonElement? EmptyDir, SecretVolume? Secret);

    public sealed record SecretVolume(string SecretName, int DefaultMode);
}
