import{a as o,b as r,c as m}from"./chunk-JSFJPTRS.js";import"./chunk-QIWSXAIQ.js";import"./app.js";export{r as ChangeDrain,m as DrainDialog,o as DrainWithReason};
