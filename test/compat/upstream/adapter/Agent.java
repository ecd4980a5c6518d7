package samsa.upstream;

import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.security.ProtectionDomain;
import java.util.Set;
import org.objectweb.asm.*;
import org.objectweb.asm.commons.GeneratorAdapter;

/**
 * Lets {@link Hooks} take over methods of Kafka's server classes and test helpers as they are
 * loaded.
 */
public final class Agent implements ClassFileTransformer {
  private static final String HOOKS = "samsa/upstream/Hooks";
  private static final Set<String> SERVER_CLASSES =
      Set.of(
          "BrokerServer",
          "ControllerServer",
          "SharedServer",
          "SocketServer",
          "KafkaApis",
          "ReplicaManager",
          "LogManager",
          "Partition",
          "UnifiedLog",
          "KRaftMetadataCache",
          "KafkaRaftManager",
          "KafkaRaftClient",
          "MetadataLoader");

  /**
   * The methods that catch failed assertions, for example in a retry loop that Scala has inlined.
   */
  static final Set<String> CATCHING = java.util.concurrent.ConcurrentHashMap.newKeySet();

  public static void premain(String options, Instrumentation instrumentation) {
    instrumentation.addTransformer(new Agent());
  }

  @Override
  public byte[] transform(
      ClassLoader loader, String name, Class<?> old, ProtectionDomain domain, byte[] bytes) {
    if (name == null
        || name.contains("Mockito")
        || !(name.startsWith("kafka/")
            || name.startsWith("org/apache/kafka/")
            || name.endsWith("/AssertionFailureBuilder"))) return null;
    String simple = name.substring(name.lastIndexOf('/') + 1);
    boolean isServer = !Hooks.IS_CONTROL && SERVER_CLASSES.contains(simple);
    if (!isServer
        && !simple.contains("Test")
        && !simple.matches("Exit|AssertionFailureBuilder|SslManager|RaftClusterInvocationContext"))
      return null;
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    new ClassReader(bytes)
        .accept(
            new ClassVisitor(Opcodes.ASM9, writer) {
              @Override
              public MethodVisitor visitMethod(
                  int access, String method, String descriptor, String signature, String[] thrown) {
                boolean isPublicInstance =
                    (access & (Opcodes.ACC_PUBLIC | Opcodes.ACC_STATIC | Opcodes.ACC_BRIDGE))
                        == Opcodes.ACC_PUBLIC;
                boolean isHooked =
                    isServer
                        ? isPublicInstance && !method.startsWith("<")
                        : Hooks.replacesHelper(simple, method);
                return new MethodVisitor(
                    Opcodes.ASM9,
                    super.visitMethod(access, method, descriptor, signature, thrown)) {
                  @Override
                  public void visitCode() {
                    super.visitCode();
                    if (isHooked)
                      addPrologue(
                          mv,
                          access,
                          method,
                          descriptor,
                          isServer || method.equals("buildAndThrow"));
                    if (simple.equals("RaftClusterInvocationContext") && method.equals("<init>")) {
                      // isCombined = Hooks.combines(config, isCombined)
                      super.visitVarInsn(Opcodes.ALOAD, 2);
                      super.visitVarInsn(Opcodes.ILOAD, 3);
                      super.visitMethodInsn(
                          Opcodes.INVOKESTATIC, HOOKS, "combines", "(Ljava/lang/Object;Z)Z", false);
                      super.visitVarInsn(Opcodes.ISTORE, 3);
                    }
                  }

                  @Override
                  public void visitTryCatchBlock(
                      Label start, Label end, Label handler, String type) {
                    if (type != null && type.contains("Assertion"))
                      CATCHING.add(name.replace('/', '.') + "." + method);
                    super.visitTryCatchBlock(start, end, handler, type);
                  }

                  @Override
                  public void visitMethodInsn(
                      int opcode, String owner, String called, String type, boolean onInterface) {
                    boolean redirects =
                        owner.equals("java/lang/System")
                            && called.matches("setOut|setErr|clearProperty");
                    super.visitMethodInsn(
                        opcode, redirects ? HOOKS : owner, called, type, onInterface);
                  }
                };
              }
            },
            0);
    return writer.toByteArray();
  }

  /**
   * Emits {@code if (Hooks.owns(self, name)) return Hooks.call(self, name, Result.class,
   * arguments)}.
   */
  private static void addPrologue(
      MethodVisitor target, int access, String method, String descriptor, boolean hasSelf) {
    GeneratorAdapter code = new GeneratorAdapter(target, access, method, descriptor);
    Type result = Type.getReturnType(descriptor);
    Runnable pushSelfAndName =
        () -> {
          if (hasSelf) code.loadThis();
          else code.push((String) null);
          code.push(method);
        };
    Label original = new Label();
    pushSelfAndName.run();
    code.visitMethodInsn(
        Opcodes.INVOKESTATIC, HOOKS, "owns", "(Ljava/lang/Object;Ljava/lang/String;)Z", false);
    code.ifZCmp(GeneratorAdapter.EQ, original);
    pushSelfAndName.run();
    code.push(result.getSort() == Type.VOID ? Type.getType(Object.class) : result);
    code.loadArgArray();
    code.visitMethodInsn(
        Opcodes.INVOKESTATIC,
        HOOKS,
        "call",
        "(Ljava/lang/Object;Ljava/lang/String;Ljava/lang/Class;[Ljava/lang/Object;)Ljava/lang/Object;",
        false);
    code.unbox(result);
    code.returnValue();
    target.visitLabel(original);
    target.visitFrame(Opcodes.F_SAME, 0, null, 0, null);
    target.visitInsn(Opcodes.NOP);
  }
}
