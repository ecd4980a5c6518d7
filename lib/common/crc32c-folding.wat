;; The loop of crc32c-folding.ts. `npm run generate` compiles this file to crc32c-folding-binary.ts.
(module
  (memory (export "memory") 1 1)
  (func (export "fold") (param $window i32) (param $target i32) (param $targetEnd i32)
    (loop $next
      ;; The offsets 4508, 2751 and 0 are the lower exponents of the polynomial in crc32c-folding.ts.
      ;; Each iteration handles four vectors of 16 bytes, which saves most of the loop's own instructions.
      (v128.store offset=0 (local.get $target)
        (v128.xor
          (v128.xor (v128.load offset=0 (local.get $target)) (v128.load offset=4508 (local.get $window)))
          (v128.xor (v128.load offset=2751 (local.get $window)) (v128.load offset=0 (local.get $window)))))
      (v128.store offset=16 (local.get $target)
        (v128.xor
          (v128.xor (v128.load offset=16 (local.get $target)) (v128.load offset=4524 (local.get $window)))
          (v128.xor (v128.load offset=2767 (local.get $window)) (v128.load offset=16 (local.get $window)))))
      (v128.store offset=32 (local.get $target)
        (v128.xor
          (v128.xor (v128.load offset=32 (local.get $target)) (v128.load offset=4540 (local.get $window)))
          (v128.xor (v128.load offset=2783 (local.get $window)) (v128.load offset=32 (local.get $window)))))
      (v128.store offset=48 (local.get $target)
        (v128.xor
          (v128.xor (v128.load offset=48 (local.get $target)) (v128.load offset=4556 (local.get $window)))
          (v128.xor (v128.load offset=2799 (local.get $window)) (v128.load offset=48 (local.get $window)))))
      (local.set $window (i32.add (local.get $window) (i32.const 64)))
      (local.set $target (i32.add (local.get $target) (i32.const 64)))
      (br_if $next (i32.lt_u (local.get $target) (local.get $targetEnd))))))
